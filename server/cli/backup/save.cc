// Taking a backup.
#include <google/protobuf/wrappers.pb.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/address.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/backup/etcd_snapshot.h"
#include "server/backup/origin.h"
#include "server/backup/status_text.h"
#include "server/cli/backup/backup_place.h"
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

absl::StatusOr<int64_t> RevisionOfBackup(const BackupPlace& place) {
  std::unique_ptr<Scratch> scratch;
  PINTLE_ASSIGN_OR_RETURN(const std::string path, place.Fetch(scratch));
  const auto files = storage::MakePosixFileSystem();
  PINTLE_ASSIGN_OR_RETURN(const auto snapshot,
                          backup::EtcdSnapshot::Open(*files, path, backup::HashCheck::kSkipped));
  PINTLE_ASSIGN_OR_RETURN(const backup::SnapshotStatus status,
                          backup::StatusOf(*snapshot, backup::NoProgress));
  return status.store_revision;
}

absl::Status CheckReplacesNoNewerBackup(Client& client, const BackupPlace& place) {
  const absl::StatusOr<int64_t> saved = RevisionOfBackup(place);
  if (!saved.ok()) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const auto status, client.MemberStatus());
  if (*saved <= status.header().revision()) return absl::OkStatus();
  return RefuseLosses(
      {{absl::StrCat(place.text, " has revision ", *saved, ", but the member has only ",
                     status.header().revision(), " and may be outdated"),
        "Name another file, or another member."}});
}

std::string AddressOf(const Client& client) {
  const net::Endpoint& at = client.endpoint();
  return at.socket_path.empty() ? base::JoinHostPort(at.host, at.port) : at.socket_path;
}

// When it was taken. nullopt: the member had no leader, so it does not count as a backup.
absl::StatusOr<std::optional<absl::Time>> TimeOfBackup(Client& client, const BackupPlace& place,
                                                       absl::Time began) {
  if (place.s3 != nullptr || place.is_output()) {  // it cannot be read back
    PINTLE_ASSIGN_OR_RETURN(const auto status, client.MemberStatus());
    return status.leader() != 0 ? std::optional(began) : std::nullopt;
  }
  const auto files = storage::MakePosixFileSystem();
  PINTLE_ASSIGN_OR_RETURN(
      const auto snapshot,
      backup::EtcdSnapshot::Open(*files, place.text, backup::HashCheck::kSkipped));
  PINTLE_ASSIGN_OR_RETURN(const auto origin, backup::ReadOrigin(snapshot->database()));
  if (!origin) return began;  // etcd's
  return origin->had_leader ? std::optional(origin->time) : std::nullopt;
}

absl::Status SendReceipt(Client& client, absl::Time taken) {
  google::protobuf::Int64Value seconds;
  seconds.set_value(absl::ToUnixSeconds(taken));
  const absl::Status sent =
      client.Call<google::protobuf::BoolValue>(etcd::kBackupReceiptMethod, seconds).status();
  // Release 1.2.0 has counted the backup already.
  return absl::IsUnimplemented(sent) ? absl::OkStatus() : sent;
}

absl::StatusOr<std::string> CheckSave(Client& client, const BackupPlace& place) {
  std::string where = place.text;
  if (place.s3 != nullptr) {
    PINTLE_RETURN_IF_ERROR(place.s3->List("").status());
  } else if (!place.is_output()) {
    const std::string directory = storage::ParentOf(place.text);
    if (access(directory.c_str(), W_OK) != 0) return absl::ErrnoToStatus(errno, directory);
    PINTLE_ASSIGN_OR_RETURN(const uint64_t free,
                            storage::MakePosixFileSystem()->FreeBytes(directory));
    absl::StrAppend(&where, " (", backup::HumanBytes(free), " free)");
  }
  // A backup needs no quorum, but this check does.
  if (absl::Status root = CheckIsRoot(client); absl::IsFailedPrecondition(root)) return root;
  PINTLE_ASSIGN_OR_RETURN(const auto status, client.MemberStatus());
  return absl::StrCat("revision ", status.header().revision(), " of ", AddressOf(client),
                      ", about ", backup::HumanBytes(static_cast<uint64_t>(status.dbsizeinuse())),
                      ", at ", where);
}

// `is_final`: set if no other member may be tried after a failure.
absl::Status Transfer(Client& client, const BackupPlace& place, bool& is_final) {
  if (place.is_output()) {
    return ReceiveSnapshot(client, TerminalProgress(), [&](uint64_t, std::string_view bytes) {
      is_final = true;
      return WriteAndFlush(ReserveOutput(), bytes);
    });
  }
  if (place.s3 == nullptr) return DownloadSnapshot(client, place.text, TerminalProgress());
  return place.s3->PutInParts(place.name, [&](SnapshotWriter write) {
    return ReceiveSnapshot(client, TerminalProgress(), [&](uint64_t at, std::string_view bytes) {
      is_final = Interrupted();  // a signal must not leave the parts behind
      return is_final ? absl::CancelledError("interrupted") : write(at, bytes);
    });
  });
}

absl::Status SaveFrom(Client& client, const BackupPlace& place, size_t keep, RunOptions options,
                      bool& is_final) {
  const std::optional<std::string> stale = WhyBackupMayBeStale(client);
  if (stale && !options.accepts_loss && !place.is_output() && !place.is_stamped)
    PINTLE_RETURN_IF_ERROR(CheckReplacesNoNewerBackup(client, place));
  if (options.dry_run) {
    PINTLE_ASSIGN_OR_RETURN(const std::string description, CheckSave(client, place));
    Say("Dry run: would save " + description);
    return absl::OkStatus();
  }
  const absl::Time began = absl::Now();
  PINTLE_RETURN_IF_ERROR(Transfer(client, place, is_final));
  is_final = true;
  Report().update({{"changed", true}, {"file", place.text}, {"deleted", nlohmann::json::array()}});
  Say("Snapshot saved at " + place.text);
  if (stale) Warn(*stale);
  const absl::StatusOr<std::optional<absl::Time>> taken = TimeOfBackup(client, place, began);
  const bool counts = taken.ok() && taken->has_value();
  if (const absl::Status sent = counts ? SendReceipt(client, **taken) : taken.status(); !sent.ok())
    Warn(absl::StrCat("`pintle status` will not count this backup: ", sent.message()));
  if (keep > 0 && !counts) Warn("no older backup was deleted, since this one may be outdated");
  return keep > 0 && counts ? place.KeepNewest(keep) : absl::OkStatus();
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

absl::Status SaveBackup(std::vector<std::shared_ptr<Client>> clients, const BackupPlace& place,
                        size_t keep, RunOptions options) {
  if (clients.size() > 1)
    std::ranges::stable_partition(clients, [](auto& each) { return !WhyBackupMayBeStale(*each); });
  for (size_t i = 0;; ++i) {
    bool is_final = false;
    absl::Status saved = SaveFrom(*clients[i], place, keep, options, is_final);
    if (saved.ok() || is_final || i + 1 == clients.size()) return saved;
    Warn(absl::StrCat(AddressOf(*clients[i]), ": ", saved.message()));
  }
}

}  // namespace pintle::server::cli
