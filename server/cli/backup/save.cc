// Taking a backup.
#include <unistd.h>

#include <cerrno>
#include <iostream>

#include "absl/strings/str_cat.h"
#include "base/address.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/backup/status_text.h"
#include "server/cli/client/download.h"
#include "server/cli/core/terminal.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/member/procedures.h"

namespace pintle::server::cli {
namespace {

// A member that was cut off a moment ago still names a leader, but cannot confirm a read.
std::optional<std::string> WhyBackupMayBeStale(Client& client) {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_count_only(true);
  const absl::Status read = client.Call<etcdserverpb::RangeResponse>("KV/Range", request).status();
  if (read.ok()) return std::nullopt;
  return absl::StrCat("the member could not confirm with a leader that it is up to date (",
                      read.message(), "), so the backup may lack acknowledged writes");
}

absl::StatusOr<std::string> CheckSave(Client& client, const std::string& path) {
  const std::string directory = storage::ParentOf(path);
  if (access(directory.c_str(), W_OK) != 0) return absl::ErrnoToStatus(errno, directory);
  PINTLE_ASSIGN_OR_RETURN(const uint64_t free,
                          storage::MakePosixFileSystem()->FreeBytes(directory));
  // A backup needs no quorum, but this check does.
  if (absl::Status root = CheckIsRoot(client); absl::IsFailedPrecondition(root)) return root;
  PINTLE_ASSIGN_OR_RETURN(const auto status,
                          client.Call<etcdserverpb::StatusResponse>("Maintenance/Status",
                                                                    etcdserverpb::StatusRequest()));
  const net::Endpoint& at = client.endpoint();
  const std::string place =
      at.socket_path.empty() ? base::JoinHostPort(at.host, at.port) : at.socket_path;
  return absl::StrCat("revision ", status.header().revision(), " of ", place, ", about ",
                      backup::HumanBytes(static_cast<uint64_t>(status.dbsizeinuse())), ", at ",
                      path, " (", backup::HumanBytes(free), " free)");
}

}  // namespace

absl::Status SaveBackup(Client& client, const std::string& path, bool dry_run) {
  if (dry_run) {
    PINTLE_ASSIGN_OR_RETURN(const std::string description, CheckSave(client, path));
    Say("Dry run: would save " + description);
    return absl::OkStatus();
  }
  const std::optional<std::string> stale = WhyBackupMayBeStale(client);
  PINTLE_RETURN_IF_ERROR(DownloadSnapshot(client, path, TerminalProgress()));
  Say("Snapshot saved at " + path);
  if (stale) Warn(*stale);
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
