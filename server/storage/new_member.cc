#include "server/storage/new_member.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/set_aside.h"
#include "server/storage/store/segment_store.h"

namespace pintle::server::storage {

NewMember::NewMember(FileSystem& files, const Place& target, std::string staging)
    : files_(files), target_(target), staging_{std::move(staging), ""} {
  const std::string data_dir = AbsolutePath(target.data_dir);
  if (AbsolutePath(ParentOf(staging_.data_dir)) == data_dir) renamed_ = kMemberPath;
  if (target.wal_dir.empty()) return;
  const std::string wal_dir = AbsolutePath(target.wal_dir);
  is_log_separate_ = !(wal_dir + "/").starts_with(data_dir + renamed_ + "/");
  staging_.wal_dir = is_log_separate_ ? wal_dir + kRestoringPath
                                      : staging_.data_dir + wal_dir.substr(data_dir.size());
}

absl::Status NewMember::Build(const WalIdentity& identity, DataDirId id,
                              absl::FunctionRef<absl::Status(Wal&, kv::Backend&)> fill) {
  PINTLE_ASSIGN_OR_RETURN(
      const auto dir, DataDir::Claim(files_, staging_.data_dir, identity, id, staging_.wal_dir));
  const WalOptions options{.witness_path = dir->witness_path(), .prepare_inline = true};
  WalContents none;
  PINTLE_ASSIGN_OR_RETURN(const auto wal,
                          Wal::Open(files_, dir->log_folder(), dir->identity(), options, none));
  PINTLE_ASSIGN_OR_RETURN(const auto store,
                          SegmentStore::Open({.directory = dir->store_folder(), .files = &files_}));
  PINTLE_RETURN_IF_ERROR(fill(*wal, *store));
  const std::string note = staging_.data_dir + kLogPlacePath;
  if (!files_.Exists(note)) return absl::OkStatus();
  return WriteDurably(files_, note, WithChecksum(AbsolutePath(target_.wal_dir) + "\n"));
}

absl::Status NewMember::Activate() {
  PINTLE_RETURN_IF_ERROR(CheckWalDir());
  if (is_log_separate_) {
    PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files_.List(staging_.wal_dir));
    for (const std::string& name : names) {
      PINTLE_RETURN_IF_ERROR(files_.Rename(absl::StrCat(staging_.wal_dir, "/", name),
                                           absl::StrCat(target_.wal_dir, "/", name)));
    }
    PINTLE_RETURN_IF_ERROR(files_.RemoveFolder(staging_.wal_dir));
    PINTLE_RETURN_IF_ERROR(files_.SyncFolder(target_.wal_dir));
  }
  PINTLE_RETURN_IF_ERROR(files_.Rename(staging_.data_dir + renamed_, target_.data_dir + renamed_));
  PINTLE_RETURN_IF_ERROR(files_.SyncFolder(ParentOf(staging_.data_dir)));
  return files_.RemoveFolder(staging_.data_dir);
}

// An interrupted Activate. The segments carry the staged directory's random ID.
bool NewMember::HasMovedLog() const {
  const absl::StatusOr<DataDirIdentity> staged = IdentityIn(files_, staging_.data_dir);
  return is_log_separate_ && staged.ok() && !files_.Exists(target_.data_dir + kMemberPath) &&
         LogPlace(files_, staging_.data_dir + kMemberPath, target_.wal_dir)
             .HoldsLogOf(staged->of_log());
}

absl::Status NewMember::CheckWalDir() const {
  if (!is_log_separate_ || HasMovedLog()) return absl::OkStatus();
  return CheckEmpty(files_, "wal-dir", target_.wal_dir,
                    [](const std::string& name) { return IsIgnoredEntry(name) || name == "lock"; });
}

absl::Status NewMember::Clear() {
  if (HasMovedLog()) {
    PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> names, files_.List(target_.wal_dir));
    std::ranges::reverse(names);  // the segments go last, since they identify the rest
    for (const std::string& name : names) {
      if (IsLogEntry(name))
        PINTLE_RETURN_IF_ERROR(files_.Remove(absl::StrCat(target_.wal_dir, "/", name)));
    }
  }
  if (is_log_separate_) PINTLE_RETURN_IF_ERROR(files_.RemoveFolder(staging_.wal_dir));
  for (const auto& name : files_.List(staging_.data_dir).value_or(std::vector<std::string>()))
    PINTLE_RETURN_IF_ERROR(files_.RemoveFolder(absl::StrCat(staging_.data_dir, "/", name)));
  return absl::OkStatus();
}

}  // namespace pintle::server::storage
