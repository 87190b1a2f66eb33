#include "server/storage/layout.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/storage/data_dir.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::storage {
namespace {

// Follows links by hand, because they may dangle once member/ is deleted.
bool LeadsThrough(const std::filesystem::path& path, const std::filesystem::path& directory,
                  int& links_left) {
  std::filesystem::path walked;
  for (const std::filesystem::path& name : path) {
    std::error_code error;
    const std::filesystem::path parent = std::filesystem::weakly_canonical(walked, error);
    walked = (error ? walked : parent) / name;
    if (walked == directory) return true;
    const std::filesystem::path target = std::filesystem::read_symlink(walked, error);
    if (!error && --links_left > 0 && LeadsThrough(parent / target, directory, links_left))
      return true;
  }
  return false;
}

}  // namespace

Layout Locate(FileSystem& files, const Place& given) {
  const bool is_migrated = files.Exists(Beside(given).data_dir + kMemberPath);
  const Place own = is_migrated ? Beside(given) : given;
  const auto interrupted = [&](const auto&... text) {
    return Layout{DataKind::kInterrupted, own,
                  absl::FailedPreconditionError(absl::StrCat(text...))};
  };
  if (files.Exists(given.data_dir + kRollbackReadyPath))
    return interrupted("a rollback to etcd was interrupted. Finish it: pintle rollback --data-dir=",
                       base::ShellWord(given.data_dir));
  if (is_migrated) return {DataKind::kMigrated, own};
  for (const char* name : kIdentityCopies) {
    if (files.Exists(given.data_dir + kMemberPath + name)) return {DataKind::kNative, given};
  }
  if (files.Exists(given.data_dir + kEtcdSnapPath + "/") ||
      files.Exists(given.data_dir + kEtcdWalPath))
    return {DataKind::kEtcd, given};
  for (const char* suffix : {kRestoringPath, kRestoringSuffix}) {
    const std::string staging = AbsolutePath(given.data_dir + "/") + suffix;
    if (!files.Exists(staging)) continue;
    return interrupted("a restore into ", given.data_dir,
                       " has not finished: run `pintle snapshot restore` again. To start without "
                       "data instead, delete ",
                       staging);
  }
  return {DataKind::kEmpty, given};
}

bool IsWalInEtcdFiles(const Place& etcd) {
  if (etcd.wal_dir.empty()) return false;
  std::error_code error;
  const std::string data_dir =
      std::filesystem::weakly_canonical(AbsolutePath(etcd.data_dir), error);
  const std::string member = (error ? AbsolutePath(etcd.data_dir) : data_dir) + kMemberPath;
  const std::string linked = std::filesystem::weakly_canonical(member, error);
  int links_left = 80;  // for each of the two walks, as many as Linux follows
  return LeadsThrough(AbsolutePath(etcd.wal_dir), member, links_left) ||
         (!error && LeadsThrough(AbsolutePath(etcd.wal_dir), linked, links_left));
}

Place Beside(const Place& etcd) {
  const std::string data_dir = etcd.data_dir + kMigratedPath;
  std::error_code error;
  const bool has_own_wal_dir =
      !etcd.wal_dir.empty() &&
      (std::filesystem::exists(data_dir + kLogPlacePath, error) || !IsWalInEtcdFiles(etcd));
  return {data_dir, has_own_wal_dir ? etcd.wal_dir + kMigratedPath : ""};
}

bool IsLogEntry(const std::string& name) {
  return name == "lock" || name.ends_with(".wal") || name.ends_with(".tmp");
}

absl::Status CopyWal(FileSystem& files, const std::string& from, const std::string& to) {
  PINTLE_RETURN_IF_ERROR(files.RemoveFolder(to));
  PINTLE_RETURN_IF_ERROR(MakeFolders(files, to));
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(from));
  for (const std::string& name : names) {
    if (!name.ends_with(".wal")) continue;
    PINTLE_ASSIGN_OR_RETURN(const std::string bytes,
                            files.ReadWhole(absl::StrCat(from, "/", name)));
    PINTLE_RETURN_IF_ERROR(WriteDurably(files, absl::StrCat(to, "/", name), bytes));
  }
  return absl::OkStatus();
}

absl::Status CheckEmpty(FileSystem& files, const char* flag, const std::string& path,
                        absl::FunctionRef<bool(const std::string&)> ignored) {
  const auto names = files.List(path);
  const auto may_stay = [&](const auto& name) {
    return "/" + name == kRestoringPath || ignored(name);
  };
  if (names.ok() ? std::ranges::all_of(*names, may_stay) : absl::IsNotFound(names.status()))
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      flag, " \"", path,
      "\" not empty or could not be read: specify a directory that does not exist yet"));
}

}  // namespace pintle::server::storage
