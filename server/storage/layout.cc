#include "server/storage/layout.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/shell_word.h"
#include "server/storage/data_dir.h"

namespace pintle::server::storage {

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

Place Beside(const Place& etcd) {
  return {etcd.data_dir + kMigratedPath, etcd.wal_dir.empty() ? "" : etcd.wal_dir + kMigratedPath};
}

bool IsLogEntry(const std::string& name) {
  return name == "lock" || name.ends_with(".wal") || name.ends_with(".tmp");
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
