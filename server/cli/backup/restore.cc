// Restoring a backup into this machine's member. The member stays stopped: members of the old
// cluster that still run would reject it.
//
// The previous data is moved aside only once the restored data is complete. Between that and the
// activation, the staging directory keeps the member from starting.
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/cli/backup/restore_rules.h"
#include "server/cli/client/survey.h"
#include "server/cli/core/terminal.h"
#include "server/cli/host/data_files.h"
#include "server/cli/host/directory_lock.h"
#include "server/cli/host/settings_files.h"
#include "server/cli/member/joiner.h"
#include "server/cli/member/own_writes.h"
#include "server/cli/member/procedures.h"
#include "server/convert/backup/origin.h"
#include "server/convert/backup/status_text.h"
#include "server/convert/takeover/origin.h"
#include "server/process/keyring/member_addresses.h"
#include "server/process/startup/etcd_files.h"
#include "server/process/startup/membership.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::cli {
namespace {

absl::Status CheckListIsCurrent(const Installation& installation, const Connector& connector,
                                const Config& restored) {
  absl::StatusOr<Survey> survey = SurveyOwnCluster(installation, connector);
  if (installation.keyring && restored.initial_cluster.size() == 1 &&
      (!survey.ok() || !survey->HasQuorum())) {
    // A member that was restored alone has the same CA, but may have another cluster ID.
    std::vector<std::string> urls = NotedPeerUrls(installation.config);
    std::erase_if(urls, [](const std::string& url) { return !url.starts_with("https:"); });
    survey = TakeSurvey(connector, urls, 0);
  }
  if (!survey.ok()) return absl::OkStatus();
  return CheckNoRunningMemberIsLeftOut(*survey, restored.initial_cluster,
                                       installation.keyring.has_value(),
                                       IdentityOf(installation.config));
}

// The member as it is restored. `record` is set if it is alone and has no list that says so.
absl::StatusOr<Config> RestoredConfig(const Installation& installation,
                                      const RestoreRequest& request,
                                      std::optional<JoinRecord>& record) {
  Config config = installation.config;
  PINTLE_RETURN_IF_ERROR(CheckInitialCluster(config));
  const bool lacks_list = !config.is_listed && installation.keyring->is_shared();
  const RestoreScope scope{.lacks_list = lacks_list,
                           .is_asked_alone = request.alone,
                           .has_address = !request.address.empty()};
  if (!scope.is_alone()) {
    PINTLE_RETURN_IF_ERROR(CheckMayRestoreWithOthers(config, scope));
    return config;
  }
  PINTLE_ASSIGN_OR_RETURN(const std::optional<JoinRecord> earlier, ReadJoinRecord(config));
  record = earlier.value_or(JoinRecord());
  std::vector<std::string> members = NotedPeerUrls(config);
  if (members.empty()) members = record->peer_urls;
  PINTLE_RETURN_IF_ERROR(CheckMayRestoreAlone(config, scope, members, !record->hosts.empty()));
  record->peer_urls.clear();
  if (!request.address.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const auto own, keyring::ParseMember(request.address));
    record = RecordOf(installation, own.first, own.second);
    PINTLE_ASSIGN_OR_RETURN(config, ConfigWith(installation, *record));
  }
  config.initial_cluster = {{config.name, config.initial_advertise_peer_urls}};
  return config;
}

// Enlarging the disk often takes a reboot, at which a member without data must not start.
absl::Status CheckFreeSpace(const Installation& installation, storage::FileSystem& files,
                            const RestoreRequest& request) {
  std::string directory = storage::AbsolutePath(installation.config.data_dir);
  const std::string staging = directory + storage::kRestoringPath;
  // The space of an interrupted attempt is about to be reused.
  if (files.Exists(staging + storage::kMemberPath) ||
      files.Exists(directory + storage::kRestoringSuffix + storage::kMemberPath))
    return absl::OkStatus();
  while (!files.Exists(directory)) directory = storage::ParentOf(directory);
  PINTLE_ASSIGN_OR_RETURN(const uint64_t needed, files.FileSize(request.file));
  PINTLE_ASSIGN_OR_RETURN(const uint64_t free, files.FreeBytes(directory));
  if (free >= needed) return absl::OkStatus();
  if (!request.dry_run && !IdentityOf(installation.config)) {
    PINTLE_RETURN_IF_ERROR(storage::MakeFolders(files, staging));
  }
  return Obstacle(absl::StrCat("the backup has ", backup::HumanBytes(needed), ", but ", directory,
                               " has only ", backup::HumanBytes(free), " free"),
                  "The current data is kept beside the restored data. Free space, or move the "
                  "current data away.");
}

void PlanForUsedRevisions(int64_t used, int64_t of_backup, int64_t bump, Plan& plan) {
  const UsedRevisions revisions = CompareUsedRevisions(used, of_backup + bump, absl::Now());
  if (revisions == UsedRevisions::kPassed) return;
  if (revisions == UsedRevisions::kOutOfReach)
    return plan.losses.push_back(LossOfUsedRevisions(used, of_backup));
  plan.steps.push_back({"wait until the clock has passed the revisions in use", [=] {
                          while (replica::RaisedRevision(of_backup + bump, absl::Now()) <= used)
                            absl::SleepFor(absl::Milliseconds(100));
                          return absl::OkStatus();
                        }});
}

absl::Status PlanReplacedData(const Installation& installation, const Connector& connector,
                              const backup::EtcdSnapshot& snapshot, const RestoreRequest& request,
                              Plan& plan) {
  PINTLE_ASSIGN_OR_RETURN(const std::optional<backup::BackupOrigin> origin,
                          backup::ReadOrigin(snapshot.database()));
  PINTLE_ASSIGN_OR_RETURN(const backup::SnapshotStatus status,
                          backup::StatusOf(snapshot, request.progress));
  Successor successor{.name = "the backup", .is_latest = request.is_latest};
  if (origin) successor.epochs = origin->epochs;
  if (request.is_latest) {
    NoteNewerMembers(SurveyOwnCluster(installation, connector).value_or(Survey()),
                     installation.config.initial_advertise_peer_urls, successor, plan);
  }
  PINTLE_ASSIGN_OR_RETURN(const int64_t used, PlanStopAndSave(installation, connector, successor,
                                                              request.saves_backup, plan));
  if (!request.raises_revision) return absl::OkStatus();
  PlanForUsedRevisions(used, status.revision, request.bump_revision, plan);
  plan.notes.emplace_back(
      "When the cluster starts, it raises the revision and compacts the history, so that clients "
      "list again.");
  return absl::OkStatus();
}

absl::Status BuildRestoredData(const Installation& installation, storage::FileSystem& files,
                               const backup::EtcdSnapshot& snapshot,
                               const backup::RestoreOptions& options,
                               const RestoreRequest& request) {
  PINTLE_RETURN_IF_ERROR(CreateDirectories(installation));
  const absl::StatusOr<backup::Restored> restored =
      backup::StageRestore(files, snapshot, options, request.progress);
  absl::Status staged = restored.status();
  if (staged.ok() && request.is_latest) {
    // Members that are stopped now may have later writes, which only their `member add` can see.
    staged = storage::WriteDurably(
        files,
        absl::StrCat(options.data_dir, storage::kRestoringPath, storage::kRestoredLatestPath), "");
  }
  if (!staged.ok()) {
    if (IdentityOf(installation.config)) RemoveUnfinishedRestore(installation.config).IgnoreError();
    return staged;
  }
  PrintProgress(absl::StrCat("revision ", restored->revision, ", ", restored->records, " records, ",
                             restored->leases, " leases"));
  return absl::OkStatus();
}

}  // namespace

backup::RestoreOptions RestoreOptionsFor(const Config& config, const RestoreRequest& request) {
  Membership membership = InitialMembership(config);
  std::ranges::sort(membership.members, {}, &replica::ClusterMember::id);
  return {.data_dir = config.data_dir,
          .wal_dir = config.wal_dir,
          .cluster_id = membership.cluster_id,
          .member_id = membership.self,
          .members = std::move(membership.members),
          .data_dir_id = NewDataDirId(),
          .bump_revision = request.bump_revision,
          .mark_compacted = request.bump_revision > 0,
          .raise_revision = request.raises_revision};
}

absl::Status ReportOrigin(const backup::EtcdSnapshot& snapshot) {
  PINTLE_ASSIGN_OR_RETURN(const std::optional<backup::BackupOrigin> origin,
                          backup::ReadOrigin(snapshot.database()));
  if (!origin) return absl::OkStatus();
  Note("The backup was " + origin->Text() + ".");
  if (!origin->had_leader) Warn(backup::kTakenWithoutLeader);
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<backup::EtcdSnapshot>> OpenBackup(storage::FileSystem& files,
                                                                 const RestoreRequest& request) {
  PINTLE_RETURN_IF_ERROR(takeover::CheckNotOutdated(files, request.file));
  return backup::EtcdSnapshot::Open(
      files, request.file,
      request.skip_hash_check ? backup::HashCheck::kSkipped : backup::HashCheck::kRequired,
      request.progress);
}

absl::StatusOr<Plan> PlanRestore(const Installation& installation, const Connector& connector,
                                 const RestoreRequest& request) {
  std::optional<JoinRecord> record;
  PINTLE_ASSIGN_OR_RETURN(const Config config, RestoredConfig(installation, request, record));
  const std::shared_ptr<storage::FileSystem> files = storage::MakePosixFileSystem();
  if (access(request.file.c_str(), R_OK) != 0) return absl::ErrnoToStatus(errno, request.file);
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<backup::EtcdSnapshot> snapshot,
                          OpenBackup(*files, request));
  PINTLE_RETURN_IF_ERROR(CheckListIsCurrent(installation, connector, config));

  const auto lock = std::make_shared<DirectoryLock>();
  PINTLE_RETURN_IF_ERROR(lock->Take(config.data_dir));
  Plan plan{.is_dangerous = true};
  PINTLE_RETURN_IF_ERROR(ReportOrigin(*snapshot));
  PINTLE_RETURN_IF_ERROR(PlanReplacedData(installation, connector, *snapshot, request, plan));
  const std::string names =
      absl::StrJoin(config.initial_cluster, ", ",
                    [](std::string* out, const InitialMember& each) { *out += each.name; });
  const backup::RestoreOptions options = RestoreOptionsFor(config, request);
  plan.steps.push_back(
      {absl::StrCat("restore ", request.name, " as member ", config.name, " of ", names),
       [&installation, files, snapshot, options, lock, request] {
         PINTLE_RETURN_IF_ERROR(CreateDirectories(installation));
         PINTLE_RETURN_IF_ERROR(lock->Take(options.data_dir));  // if it was missing
         return BuildRestoredData(installation, *files, *snapshot, options, request);
       }});
  PINTLE_RETURN_IF_ERROR(PlanUnforcedStart(installation, plan));
  PINTLE_RETURN_IF_ERROR(PlanSettingAside(installation, plan));
  // Last, when the directories are known to be the member's.
  PINTLE_RETURN_IF_ERROR(CheckFreeSpace(installation, *files, request));
  plan.steps.push_back({"put the restored data in place", [&installation, files, options, record] {
                          if (record)
                            PINTLE_RETURN_IF_ERROR(WriteJoinRecord(installation, *record));
                          PINTLE_RETURN_IF_ERROR(GiveToMember(installation));
                          return backup::ActivateRestore(*files, options);
                        }});
  const std::string start =
      installation.supervisor == nullptr
          ? "."
          : absl::StrCat(" with `", installation.supervisor->StartCommand(), "`.");
  plan.notes.push_back(config.initial_cluster.size() == 1
                           ? "Start the member" + start
                           : absl::StrCat("Once ", names, " are all restored ", request.for_others,
                                          ", start each of them", start));
  if (record) {
    plan.warnings.push_back(absl::StrCat(config.name,
                                         " is restored as the only member. Do not restore "
                                         "the others: each would be a cluster of its own."));
    plan.notes.emplace_back("Then run `pintle member add` on each other member.");
  }
  return plan;
}

}  // namespace pintle::server::cli
