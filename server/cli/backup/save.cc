#include "server/cli/backup/save.h"

#include <google/protobuf/empty.pb.h>
#include <google/protobuf/wrappers.pb.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/address.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/backup/pruning.h"
#include "server/cli/client/download.h"
#include "server/cli/core/report.h"
#include "server/cli/core/terminal.h"
#include "server/cli/host/data_files.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/member/procedures.h"
#include "server/convert/backup/etcd_snapshot.h"
#include "server/convert/backup/origin.h"
#include "server/convert/backup/status_text.h"
#include "server/etcd/cluster/backup_receipt.h"
#include "server/etcd/etcd_face.h"
#include "server/health/member_facts.h"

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

// Tells the member when the backup was taken: by its own clock, if the file can be read back.
absl::Status SendReceipt(Client& client, const BackupPlace& place, absl::Time taken) {
  if (place.s3 == nullptr && !place.is_output()) {
    PINTLE_ASSIGN_OR_RETURN(const auto lineage, LineageOfBackup(place, place.name));
    if (lineage) taken = lineage->origin.time;  // etcd's has none
  }
  google::protobuf::Int64Value seconds;
  seconds.set_value(absl::ToUnixSeconds(taken));
  return client.Call<google::protobuf::BoolValue>(etcd::kBackupReceiptMethod, seconds).status();
}

// nullopt: it is etcd.
absl::StatusOr<std::optional<health::Details>> DetailsOfSavedMember(Client& client) {
  const auto text =
      client.Call<google::protobuf::StringValue>(etcd::kFactsMethod, google::protobuf::Empty());
  if (absl::IsUnimplemented(text.status())) return std::nullopt;
  PINTLE_RETURN_IF_ERROR(text.status());
  const std::optional<health::MemberFacts> facts = health::ParseFacts(text->value());
  if (facts && facts->details) return facts->details;
  return absl::UnavailableError("the member has not reported its settings");
}

// Empty: the backup is not encrypted.
absl::StatusOr<archive::Keys> KeysForBackup(Client& client, const BackupPlace& place,
                                            const SaveOptions& options) {
  if (place.s3 == nullptr || !options.keys.all.empty()) return options.keys;
  PINTLE_ASSIGN_OR_RETURN(std::optional<health::Details> saved, DetailsOfSavedMember(client));
  if (!saved) return archive::Keys();
  // The operator might not keep another cluster's key. Its cluster ID may be the same.
  const auto identity = options.member ? IdentityOf(options.member->config) : std::nullopt;
  if (identity && (saved->timeline_status.member.data_dir.low == identity->id.low ||
                   std::ranges::count(saved->timeline_status.listed, identity->id.low,
                                      &replica::TimelineStatus::Listed::data_dir) > 0)) {
    PINTLE_ASSIGN_OR_RETURN(archive::Keys keys,
                            archive::Keys::Read(options.member->config.archive.key_file));
    if (!keys.all.empty()) return keys;
  }
  if (saved->settings["archive-key-file"].empty()) return archive::Keys();
  return Obstacle("the cluster encrypts its archive, so a backup in a bucket must be encrypted too",
                  "Pass the cluster's key as --archive-key-file.");
}

// That of a backup that would be taken now.
absl::StatusOr<std::optional<BackupLineage>> LineageOfMember(Client& client) {
  PINTLE_ASSIGN_OR_RETURN(const std::optional<health::Details> saved, DetailsOfSavedMember(client));
  if (!saved) return std::nullopt;
  const replica::TimelineStatus& timeline_status = saved->timeline_status;
  BackupLineage lineage{{.cluster_id = timeline_status.cluster_id,
                         .timeline = timeline_status.timeline,
                         .epochs = timeline_status.epochs.chain},
                        timeline_status.epochs.last().index.value()};
  // A member of release 1.3.0 has no epochs below feature level 6.
  if (saved->progress) lineage.index = std::max(lineage.index, saved->progress->committed.index);
  lineage.origin.epochs.end.revision = timeline_status.revision;
  for (const replica::TimelineStatus::Listed& each : timeline_status.listed)
    lineage.origin.data_dirs.push_back(each.data_dir);
  return lineage;
}

absl::StatusOr<std::string> CheckPlace(const BackupPlace& place) {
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
  return where;
}

absl::Status DescribeSave(Client& client, const std::string& where) {
  // A backup needs no quorum, but this check does.
  if (absl::Status root = CheckIsRoot(client); absl::IsFailedPrecondition(root)) return root;
  PINTLE_ASSIGN_OR_RETURN(const auto status, client.MemberStatus());
  Say(absl::StrCat(
      "Dry run: would save revision ", status.header().revision(), " of ", AddressOf(client),
      ", about ", backup::HumanBytes(static_cast<uint64_t>(status.dbsizeinuse())), ", at ", where));
  return absl::OkStatus();
}

// `may_retry`: set if the member has failed, not the place, and another can begin anew.
absl::Status Transfer(Client& client, const BackupPlace& place, const archive::Keys& keys,
                      bool& may_retry) {
  return place.Write(keys, [&](SnapshotWriter write) {
    std::optional<absl::Status> written;
    const absl::Status received =
        ReceiveSnapshot(client, TerminalProgress(), [&](uint64_t at, std::string_view bytes) {
          written = place.CheckNotInterrupted();
          if (written->ok()) written = write(at, bytes);
          return *written;
        });
    may_retry = !received.ok() && (!written || (written->ok() && !place.is_output()));
    // The last step can take effect although it fails, as when S3's response is lost.
    if (received.ok()) Report()["changed"] = true;
    return written && !written->ok() ? *written : received;
  });
}

absl::Status SaveFrom(Client& client, BackupPlace place, const SaveOptions& options,
                      bool& may_retry) {
  const absl::StatusOr<archive::Keys> keys = KeysForBackup(client, place, options);
  may_retry = !keys.ok() && !absl::IsFailedPrecondition(keys.status());
  PINTLE_RETURN_IF_ERROR(keys.status());
  const bool is_encrypted = !keys->all.empty();
  if (is_encrypted) place.known_keys = *keys;
  Report()["encrypted"] = is_encrypted;
  const absl::Time began = absl::Now();
  const std::optional<std::string> stale = WhyBackupMayBeStale(client);
  if (stale && !options.run.accepts_loss && !place.is_output() && !place.is_stamped) {
    const absl::Status checked = CheckReplacesNoNewerBackup(client, place);
    may_retry = !checked.ok();
    PINTLE_RETURN_IF_ERROR(checked);
  }
  if (options.run.dry_run) {
    PINTLE_ASSIGN_OR_RETURN(const std::string where, CheckPlace(place));
    const absl::Status described = DescribeSave(client, where);
    may_retry = !described.ok();
    PINTLE_RETURN_IF_ERROR(described);
  } else {
    PINTLE_RETURN_IF_ERROR(Transfer(client, place, *keys, may_retry));
    Report()["file"] = place.text;
    Say("Snapshot saved at " + place.text);
    if (is_encrypted) Say("It is encrypted, so keep a copy of the archive's key.");
    PINTLE_RETURN_IF_ERROR(place.CheckNotInterrupted());
    if (const auto sent = stale ? absl::OkStatus() : SendReceipt(client, place, began); !sent.ok())
      Warn(absl::StrCat("`pintle status` will not count this backup: ", sent.message()));
  }
  if (stale) Warn(*stale);
  if (stale && options.keep > 0)
    Warn("no older backup was deleted, since this one may be outdated");
  if (stale || options.keep == 0) return absl::OkStatus();
  return KeepNewest(place, options.keep, options.run.dry_run, [&] {
    return options.run.dry_run ? LineageOfMember(client) : LineageOfBackup(place, place.name);
  });
}

}  // namespace

absl::Status CheckIsIntendedMember(Client& client, const Installation* member) {
  const std::string address = AddressOf(client);
  const std::string advice =
      "To save whatever listens there, use --endpoint " + base::ShellWord(address) + ".";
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
                        const SaveOptions& options) {
  if (clients.size() > 1)
    std::stable_partition(clients.begin(), clients.end(),
                          [](auto& each) { return !WhyBackupMayBeStale(*each); });
  Report()["deleted"] = nlohmann::json::array();
  // The part that a killed run has left may take the space that this one needs.
  if (options.keep > 0 && place.s3 == nullptr) {
    if (const absl::Status freed = DeleteAbandonedParts(place, options.run.dry_run); !freed.ok())
      Warn(std::string(freed.message()));
  }
  for (size_t i = 0;; ++i) {
    bool may_retry = false;
    absl::Status saved = SaveFrom(*clients[i], place, options, may_retry);
    if (!may_retry || i + 1 == clients.size() || !place.CheckNotInterrupted().ok()) return saved;
    Warn(absl::StrCat(AddressOf(*clients[i]), ": ", saved.message()));
  }
}

}  // namespace pintle::server::cli
