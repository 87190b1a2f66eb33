// Finding this machine's member for a backup, and the checks of a dry run.
#include <unistd.h>

#include <cerrno>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/backup/status_text.h"
#include "server/operations/cluster_changes.h"
#include "server/operations/procedures.h"

namespace pintle::server::operations {

std::string LocalClientUrl(const Config& config) {
  for (const Url& url : config.listen_client_urls) {
    const bool loopback =
        url.host == "0.0.0.0" || url.host == "127.0.0.1" || url.host == "localhost";
    if (loopback && !url.tls()) return absl::StrCat("http://127.0.0.1:", url.port);
  }
  return config.advertise_client_urls.front();
}

// A member that was cut off a moment ago still names a leader, but cannot confirm a read.
std::optional<std::string> WhyBackupMayBeStale(const backup::SaveOptions& options) {
  migration::EtcdClient client({options.member, options.credentials});
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_count_only(true);
  const absl::Status read = client.Call<etcdserverpb::RangeResponse>("KV/Range", request).status();
  if (read.ok()) return std::nullopt;
  return absl::StrCat("the member could not confirm with a leader that it is up to date (",
                      read.message(), "), so the backup may lack acknowledged writes");
}

absl::StatusOr<std::string> CheckSave(const backup::SaveOptions& options) {
  const std::string directory = storage::ParentOf(options.path);
  if (access(directory.c_str(), W_OK) != 0) return absl::ErrnoToStatus(errno, directory);
  PINTLE_ASSIGN_OR_RETURN(const uint64_t free,
                          storage::MakePosixFileSystem()->FreeBytes(directory));
  migration::EtcdClient client({options.member, options.credentials});
  // A backup needs no quorum, but this check does.
  if (absl::Status root = CheckIsRoot(client); absl::IsFailedPrecondition(root)) return root;
  PINTLE_ASSIGN_OR_RETURN(const auto status,
                          client.Call<etcdserverpb::StatusResponse>("Maintenance/Status",
                                                                    etcdserverpb::StatusRequest()));
  return absl::StrCat("revision ", status.header().revision(), " of ", options.member.host, ":",
                      options.member.port, ", about ",
                      backup::HumanBytes(static_cast<uint64_t>(status.dbsizeinuse())), ", at ",
                      options.path, " (", backup::HumanBytes(free), " free)");
}

}  // namespace pintle::server::operations
