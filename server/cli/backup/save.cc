// Taking a backup.
#include <google/protobuf/wrappers.pb.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <iostream>

#include "absl/strings/str_cat.h"
#include "base/address.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/backup/etcd_snapshot.h"
#include "server/backup/origin.h"
#include "server/backup/status_text.h"
#include "server/cli/client/download.h"
#include "server/cli/core/report.h"
#include "server/cli/core/terminal.h"
#include "server/cli/host/data_files.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/member/procedures.h"
#include "server/etcd/cluster/backup_receipt.h"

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

absl::StatusOr<int64_t> RevisionOfBackup(const std::string& path) {
  const auto files = storage::MakePosixFileSystem();
  PINTLE_ASSIGN_OR_RETURN(const auto snapshot,
                          backup::EtcdSnapshot::Open(*files, path, backup::HashCheck::kSkipped));
  PINTLE_ASSIGN_OR_RETURN(const backup::SnapshotStatus status,
                          backup::StatusOf(*snapshot, backup::NoProgress));
  return status.store_revision;
}

absl::Status CheckReplacesNoNewerBackup(Client& client, const std::string& path) {
  const absl::StatusOr<int64_t> saved = RevisionOfBackup(path);
  if (!saved.ok()) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const auto status, client.MemberStatus());
  if (*saved <= status.header().revision()) return absl::OkStatus();
  return RefuseLosses({{absl::StrCat(path, " has revision ", *saved, ", but the member has only ",
                                     status.header().revision(), " and may be outdated"),
                        "Name another file, or another member."}});
}

std::string AddressOf(const Client& client) {
  const net::Endpoint& at = client.endpoint();
  return at.socket_path.empty() ? base::JoinHostPort(at.host, at.port) : at.socket_path;
}

absl::Status SendReceipt(Client& client, const std::string& path) {
  const auto files = storage::MakePosixFileSystem();
  PINTLE_ASSIGN_OR_RETURN(const auto snapshot,
                          backup::EtcdSnapshot::Open(*files, path, backup::HashCheck::kSkipped));
  PINTLE_ASSIGN_OR_RETURN(const auto origin, backup::ReadOrigin(snapshot->database()));
  if (!origin || !origin->had_leader) return absl::OkStatus();
  google::protobuf::Int64Value seconds;
  seconds.set_value(absl::ToUnixSeconds(origin->time));
  const absl::Status sent =
      client.Call<google::protobuf::BoolValue>(etcd::kBackupReceiptMethod, seconds).status();
  // Release 1.2.0 has counted the backup already.
  return absl::IsUnimplemented(sent) ? absl::OkStatus() : sent;
}

absl::StatusOr<std::string> CheckSave(Client& client, const std::string& path) {
  const std::string directory = storage::ParentOf(path);
  if (access(directory.c_str(), W_OK) != 0) return absl::ErrnoToStatus(errno, directory);
  PINTLE_ASSIGN_OR_RETURN(const uint64_t free,
                          storage::MakePosixFileSystem()->FreeBytes(directory));
  // A backup needs no quorum, but this check does.
  if (absl::Status root = CheckIsRoot(client); absl::IsFailedPrecondition(root)) return root;
  PINTLE_ASSIGN_OR_RETURN(const auto status, client.MemberStatus());
  return absl::StrCat("revision ", status.header().revision(), " of ", AddressOf(client),
                      ", about ", backup::HumanBytes(static_cast<uint64_t>(status.dbsizeinuse())),
                      ", at ", path, " (", backup::HumanBytes(free), " free)");
}

}  // namespace

absl::Status CheckIsIntendedMember(Client& client, const Installation* member) {
  const std::string address = AddressOf(client);
  const std::string advice = "To save whatever listens there, use --endpoint " + address + ".";
  const auto identity = member == nullptr ? std::nullopt : IdentityOf(member->config);
  // Clusters with the same flags have the same IDs, so those alone do not tell.
  if (identity && CheckStopped(member->config).ok()) {
    return Obstacle(absl::StrCat("the member in ", member->config.data_dir, " is not running"),
                    "Start it. " + advice);
  }
  PINTLE_ASSIGN_OR_RETURN(const auto status, client.MemberStatus());
  if (identity && status.header().cluster_id() != identity->cluster_id)
    return Obstacle("a member of another cluster listens at " + address, advice);
  if (!client.IsPintle(absl::Seconds(5)))
    return Obstacle(absl::StrCat("the program at ", address, " is not Pintle"), advice);
  return absl::OkStatus();
}

bool ListsClusterOf(const Installation& member, const Connector& connector,
                    const std::vector<std::string>& endpoints) {
  const auto is_own = [&](const std::string& url) {
    return std::ranges::count(member.config.advertise_client_urls, url) > 0;
  };
  const auto identity = IdentityOf(member.config);
  return std::ranges::any_of(endpoints, is_own) ||
         std::ranges::any_of(endpoints, [&](const std::string& url) {
           const absl::StatusOr<std::shared_ptr<Client>> client = connector.Connect(url);
           if (!client.ok() || !identity) return false;
           const auto status = (*client)->MemberStatus();
           return status.ok() && status->header().cluster_id() == identity->cluster_id;
         });
}

absl::Status SaveBackup(Client& client, const std::string& path, RunOptions options) {
  const std::optional<std::string> stale = WhyBackupMayBeStale(client);
  if (stale && !options.accepts_loss)
    PINTLE_RETURN_IF_ERROR(CheckReplacesNoNewerBackup(client, path));
  if (options.dry_run) {
    PINTLE_ASSIGN_OR_RETURN(const std::string description, CheckSave(client, path));
    Say("Dry run: would save " + description);
    return absl::OkStatus();
  }
  PINTLE_RETURN_IF_ERROR(DownloadSnapshot(client, path, TerminalProgress()));
  Report().update({{"changed", true}, {"file", path}});
  Say("Snapshot saved at " + path);
  if (stale) Warn(*stale);
  if (const absl::Status sent = SendReceipt(client, path); !sent.ok())
    Warn(absl::StrCat("`pintle status` will not count this backup: ", sent.message()));
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
