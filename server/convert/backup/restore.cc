#include "server/convert/backup/restore.h"

#include <optional>
#include <string>
#include <vector>

#include "base/status_macros.h"
#include "raft/membership.h"
#include "server/convert/backup/guard_file.h"
#include "server/convert/backup/origin.h"
#include "server/convert/backup/store_filler.h"
#include "server/storage/foreign_files.h"
#include "server/storage/new_member.h"
#include "server/storage/set_aside.h"

namespace pintle::server::backup {
namespace {

// Where the new cluster's log begins, the same for all its members.
constexpr raft::EntryId kFirst{raft::Term(1), raft::Index(1)};

raft::ConfState ConfStateOf(const RestoreOptions& options) {
  raft::ConfState conf;
  for (const auto& member : options.members) conf.voters.emplace_back(member.id);
  return conf;
}

std::string StagingOf(const RestoreOptions& options, bool in_place) {
  return storage::AbsolutePath(options.data_dir) +
         (in_place ? storage::kRestoringPath : storage::kRestoringSuffix);
}

storage::NewMember NewMemberOf(storage::FileSystem& files, const RestoreOptions& options,
                               bool in_place) {
  return {files,
          {storage::AbsolutePath(options.data_dir), options.wal_dir},
          StagingOf(options, in_place)};
}

absl::StatusOr<Restored> BuildRestored(storage::FileSystem& files, const EtcdSnapshot& snapshot,
                                       const RestoreOptions& options, bool in_place,
                                       const Progress& progress) {
  const std::string staging = StagingOf(options, in_place);
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(files, staging));
  if (NewMemberOf(files, options, !in_place).Clear().ok())
    files.RemoveFolder(StagingOf(options, !in_place)).IgnoreError();
  storage::NewMember member = NewMemberOf(files, options, in_place);
  PINTLE_RETURN_IF_ERROR(member.Clear());
  PINTLE_ASSIGN_OR_RETURN(const std::optional<BackupOrigin> origin,
                          ReadOrigin(snapshot.database()));
  PINTLE_ASSIGN_OR_RETURN(const replica::ClusterLevel level, LevelToRestore(snapshot.database()));
  const StoreBeginning beginning{.position = kFirst,
                                 .conf_state = ConfStateOf(options),
                                 .members = options.members,
                                 .bump_revision = options.bump_revision,
                                 .mark_compacted = options.mark_compacted,
                                 .origin = origin,
                                 .raise_revision = options.raise_revision,
                                 .level = level};
  const auto go_on = [&progress](const char* what, uint64_t done, uint64_t all) {
    progress(what, done, all);
    return absl::OkStatus();
  };
  Restored restored;
  const auto fill = [&](storage::Wal& wal, kv::Backend& store) {
    PINTLE_ASSIGN_OR_RETURN(restored, FillStore(store, snapshot, beginning, go_on));
    PINTLE_RETURN_IF_ERROR(WriteGuardFile(files, staging + storage::kEtcdSnapPath));
    return wal.ResetTo(kFirst, raft::EncodeConfChange(beginning.conf_state, {}),
                       raft::HardState{.term = kFirst.term, .commit_index = kFirst.index});
  };
  absl::Status built =
      member.Build({options.cluster_id, options.member_id}, options.data_dir_id, fill);
  if (built.ok()) return restored;
  member.Clear().IgnoreError();
  return built;
}

}  // namespace

absl::Status CheckRestoreTarget(storage::FileSystem& files, const RestoreOptions& options) {
  const storage::LogPlace log(files, options.data_dir + storage::kMemberPath, options.wal_dir);
  std::vector<std::string> others;
  const auto may_stay = [&](const std::string& name) {
    if (name == "lost+found" || (name != "member" && log.IsWithin(options.data_dir + "/" + name)))
      return true;
    others.push_back(name);
    return !storage::IsReservedEntry(files, options.data_dir, name);
  };
  PINTLE_RETURN_IF_ERROR(storage::CheckEmpty(files, "data-dir", options.data_dir, may_stay));
  std::erase_if(others, storage::IsIgnoredEntry);
  PINTLE_RETURN_IF_ERROR(storage::CheckAreForeign(files, options.data_dir, others));
  // The data directory may have been created since an attempt beside it.
  const bool in_place = !files.Exists(StagingOf(options, false) + storage::kMemberPath);
  return NewMemberOf(files, options, in_place).CheckWalDir();
}

absl::StatusOr<Restored> Restore(storage::FileSystem& files, const EtcdSnapshot& snapshot,
                                 const RestoreOptions& options, const Progress& progress) {
  PINTLE_RETURN_IF_ERROR(CheckRestoreTarget(files, options));
  const bool in_place = files.Exists(options.data_dir);  // it may be a mount point
  const bool was_begun = !storage::Locate(files, {options.data_dir, ""}).finished.ok();
  absl::StatusOr<Restored> restored = BuildRestored(files, snapshot, options, in_place, progress);
  if (restored.ok()) PINTLE_RETURN_IF_ERROR(NewMemberOf(files, options, in_place).Activate());
  if (absl::IsDataLoss(restored.status()) && !was_begun)
    files.RemoveFolder(StagingOf(options, in_place)).IgnoreError();
  return restored;
}

absl::StatusOr<Restored> StageRestore(storage::FileSystem& files, const EtcdSnapshot& snapshot,
                                      const RestoreOptions& options, const Progress& progress) {
  return BuildRestored(files, snapshot, options, /*in_place=*/true, progress);
}

absl::Status ActivateRestore(storage::FileSystem& files, const RestoreOptions& options) {
  return NewMemberOf(files, options, /*in_place=*/true).Activate();
}

}  // namespace pintle::server::backup
