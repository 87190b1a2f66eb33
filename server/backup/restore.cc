#include "server/backup/restore.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "raft/membership.h"
#include "server/backup/guard_file.h"
#include "server/backup/origin.h"
#include "server/backup/store_filler.h"
#include "server/storage/layout.h"
#include "server/storage/log/wal.h"
#include "server/storage/set_aside.h"
#include "server/storage/store/segment_store.h"

namespace pintle::server::backup {
namespace {

// Where the new cluster's log begins, the same for all its members.
constexpr raft::EntryId kFirst{raft::Term(1), raft::Index(1)};

raft::ConfState ConfStateOf(const RestoreOptions& options) {
  raft::ConfState conf;
  for (const auto& member : options.members) conf.voters.emplace_back(member.id);
  return conf;
}

// Empty, behind the first entry.
absl::Status MakeLog(storage::FileSystem& files, const storage::DataDir& dir, std::string members) {
  storage::WalContents contents;
  PINTLE_ASSIGN_OR_RETURN(
      const std::unique_ptr<storage::Wal> wal,
      storage::Wal::Open(files, dir.log_folder(), dir.identity(),
                         {.witness_path = dir.witness_path(), .prepare_inline = true}, contents));
  return wal->ResetTo(kFirst, std::move(members),
                      raft::HardState{.term = kFirst.term, .commit_index = kFirst.index});
}

absl::StatusOr<std::unique_ptr<storage::DataDir>> ClaimFor(storage::FileSystem& files,
                                                           const std::string& path,
                                                           const std::string& wal_dir,
                                                           const RestoreOptions& options) {
  return storage::DataDir::Claim(files, path, {options.cluster_id, options.member_id},
                                 options.data_dir_id, wal_dir);
}

absl::StatusOr<Restored> MakeDataDir(storage::FileSystem& files, const std::string& path,
                                     const std::string& wal_dir, const EtcdSnapshot& snapshot,
                                     const RestoreOptions& options, const Progress& progress) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<storage::DataDir> dir,
                          ClaimFor(files, path, wal_dir, options));
  PINTLE_ASSIGN_OR_RETURN(
      const std::unique_ptr<storage::SegmentStore> backend,
      storage::SegmentStore::Open({.directory = dir->store_folder(), .files = &files}));
  PINTLE_ASSIGN_OR_RETURN(const std::optional<BackupOrigin> origin,
                          ReadOrigin(snapshot.database()));
  const StoreBeginning beginning{.position = kFirst,
                                 .conf_state = ConfStateOf(options),
                                 .members = options.members,
                                 .bump_revision = options.bump_revision,
                                 .mark_compacted = options.mark_compacted,
                                 .parent = origin ? std::optional(origin->timeline) : std::nullopt,
                                 .former_cluster = origin ? origin->cluster_id : 0,
                                 .raise_revision = options.raise_revision};
  const auto go_on = [&progress](const char* what, uint64_t done, uint64_t all) {
    progress(what, done, all);
    return absl::OkStatus();
  };
  PINTLE_ASSIGN_OR_RETURN(const Restored restored, FillStore(*backend, snapshot, beginning, go_on));
  PINTLE_RETURN_IF_ERROR(MakeLog(files, *dir, raft::EncodeConfChange(beginning.conf_state, {})));
  PINTLE_RETURN_IF_ERROR(WriteGuardFile(files, path + kNativeGuard));
  return restored;
}

// Or without entries other than the `ignored`.
absl::Status CheckAbsent(storage::FileSystem& files, const char* what, const std::string& path,
                         bool (*ignored)(std::string_view) = nullptr) {
  if (!files.Exists(path)) return absl::OkStatus();
  const absl::StatusOr<std::vector<std::string>> names = files.List(path);
  if (names.ok() && (ignored == nullptr ? names->empty() : std::ranges::all_of(*names, ignored)))
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      what, " \"", path,
      "\" not empty or could not be read: specify a directory that does not exist yet"));
}

// The log that a failed attempt has begun in a folder of its own, which was empty.
absl::Status RemoveLog(storage::FileSystem& files, const std::string& wal_dir) {
  if (wal_dir.empty() || !files.Exists(wal_dir)) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(wal_dir));
  for (const std::string& name : names) {
    if (!storage::IsIgnoredEntry(name))
      PINTLE_RETURN_IF_ERROR(files.Remove(absl::StrCat(wal_dir, "/", name)));
  }
  return absl::OkStatus();
}

// Where the log is made: one that will lie in the data-dir moves with it.
std::string WalDirBefore(const std::string& given, const std::string& data_dir,
                         const std::string& unfinished) {
  if (given.empty()) return given;
  std::string wal_dir = storage::AbsolutePath(given);
  const std::string final_data_dir = storage::AbsolutePath(data_dir);
  if (!(wal_dir + "/").starts_with(final_data_dir + "/")) return wal_dir;
  return storage::AbsolutePath(unfinished) + wal_dir.substr(final_data_dir.size());
}

std::string StagingIn(const std::string& directory) {
  return absl::StrCat(storage::AbsolutePath(directory), "/", kInPlaceStaging);
}

// Empty: the log lies in member/, and moves with it.
std::string SeparateWalStaging(const RestoreOptions& options) {
  const std::string member = storage::AbsolutePath(options.data_dir) + storage::kMemberPath + "/";
  if (options.wal_dir.empty() || (storage::AbsolutePath(options.wal_dir) + "/").starts_with(member))
    return "";
  return StagingIn(options.wal_dir);
}

absl::Status ClearStaging(storage::FileSystem& files, const RestoreOptions& options) {
  PINTLE_RETURN_IF_ERROR(files.RemoveFolder(StagingIn(options.data_dir) + storage::kMemberPath));
  const std::string wal_staging = SeparateWalStaging(options);
  return wal_staging.empty() ? absl::OkStatus() : files.RemoveFolder(wal_staging);
}

absl::Status MoveLogUp(storage::FileSystem& files, const std::string& wal_staging) {
  const std::string wal_dir = storage::ParentOf(wal_staging);
  PINTLE_RETURN_IF_ERROR(CheckAbsent(files, "wal-dir", wal_dir, [](std::string_view name) {
    return name == kInPlaceStaging || storage::IsIgnoredEntry(name);
  }));
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(wal_staging));
  for (const std::string& name : names) {
    PINTLE_RETURN_IF_ERROR(
        files.Rename(absl::StrCat(wal_staging, "/", name), absl::StrCat(wal_dir, "/", name)));
  }
  PINTLE_RETURN_IF_ERROR(files.RemoveFolder(wal_staging));
  return files.SyncFolder(wal_dir);
}

}  // namespace

absl::Status CheckRestoreTarget(storage::FileSystem& files, const RestoreOptions& options) {
  return CheckAbsent(files, "data-dir", options.data_dir,
                     [](std::string_view name) { return name == kInPlaceStaging; });
}

absl::StatusOr<Restored> Restore(storage::FileSystem& files, const EtcdSnapshot& snapshot,
                                 const RestoreOptions& options, const Progress& progress) {
  std::string path = options.data_dir;
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  const std::string unfinished = path + kRestoringSuffix;
  PINTLE_RETURN_IF_ERROR(CheckRestoreTarget(files, options));
  if (files.Exists(StagingIn(path))) PINTLE_RETURN_IF_ERROR(ClearStaging(files, options));
  const std::string wal_dir = WalDirBefore(options.wal_dir, path, unfinished);
  if (!wal_dir.empty())
    PINTLE_RETURN_IF_ERROR(CheckAbsent(files, "wal-dir", wal_dir, storage::IsIgnoredEntry));
  const bool was_begun = files.Exists(unfinished);  // by an attempt that failed or was cut short
  PINTLE_RETURN_IF_ERROR(files.RemoveFolder(unfinished));
  absl::StatusOr<Restored> restored =
      MakeDataDir(files, unfinished, wal_dir, snapshot, options, progress);
  if (restored.ok()) {
    files.RemoveFolder(StagingIn(path)).IgnoreError();  // of a restore in place that failed
    if (const absl::Status renamed = files.Rename(unfinished, path); !renamed.ok())
      restored = renamed;
  }
  if (!restored.ok()) {
    RemoveLog(files, wal_dir).IgnoreError();
    files.RemoveFolder(unfinished).IgnoreError();
    if (was_begun || !absl::IsDataLoss(restored.status()))
      storage::MakeFolders(files, unfinished).IgnoreError();
    return restored;
  }
  PINTLE_RETURN_IF_ERROR(files.SyncFolder(storage::ParentOf(path)));
  // Notes where the log lies now, if it has moved along.
  PINTLE_RETURN_IF_ERROR(ClaimFor(files, path, options.wal_dir, options).status());
  return restored;
}

absl::StatusOr<Restored> StageRestore(storage::FileSystem& files, const EtcdSnapshot& snapshot,
                                      const RestoreOptions& options, const Progress& progress) {
  const std::string staging = StagingIn(options.data_dir);
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(files, staging));
  PINTLE_RETURN_IF_ERROR(ClearStaging(files, options));
  files.RemoveFolder(storage::AbsolutePath(options.data_dir) + kRestoringSuffix).IgnoreError();
  std::string wal_dir = SeparateWalStaging(options);
  if (wal_dir.empty()) wal_dir = WalDirBefore(options.wal_dir, options.data_dir, staging);
  absl::StatusOr<Restored> restored =
      MakeDataDir(files, staging, wal_dir, snapshot, options, progress);
  if (!restored.ok()) ClearStaging(files, options).IgnoreError();
  return restored;
}

absl::Status ActivateRestore(storage::FileSystem& files, const RestoreOptions& options) {
  const std::string path = storage::AbsolutePath(options.data_dir);
  PINTLE_RETURN_IF_ERROR(CheckAbsent(files, "data-dir", path + storage::kMemberPath));
  if (const std::string wal_staging = SeparateWalStaging(options); !wal_staging.empty())
    PINTLE_RETURN_IF_ERROR(MoveLogUp(files, wal_staging));
  PINTLE_RETURN_IF_ERROR(
      files.Rename(StagingIn(path) + storage::kMemberPath, path + storage::kMemberPath));
  PINTLE_RETURN_IF_ERROR(files.SyncFolder(path));
  PINTLE_RETURN_IF_ERROR(files.RemoveFolder(StagingIn(path)));
  // Notes where the log lies now, as a start would.
  return ClaimFor(files, path, options.wal_dir, options).status();
}

}  // namespace pintle::server::backup
