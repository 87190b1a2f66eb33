#include "server/storage/layout.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/storage/data_dir.h"

namespace pintle::server::storage {

Layout Locate(FileSystem& files, const Place& given) {
  if (files.Exists(Beside(given).data_dir + kMemberPath))
    return {DataKind::kMigrated, Beside(given)};
  for (const char* name : kIdentityCopies) {
    if (files.Exists(given.data_dir + kMemberPath + name)) return {DataKind::kNative, given};
  }
  const bool is_etcd = files.Exists(given.data_dir + kEtcdSnapPath + "/") ||
                       files.Exists(given.data_dir + kEtcdWalPath);
  return {is_etcd ? DataKind::kEtcd : DataKind::kEmpty, given};
}

Place Beside(const Place& etcd) {
  return {etcd.data_dir + kMigratedPath, etcd.wal_dir.empty() ? "" : etcd.wal_dir + kMigratedPath};
}

absl::StatusOr<std::string> ActiveStore(FileSystem& files, const std::string& own_dir) {
  const std::string pointer = own_dir + kMemberPath + "/store";
  PINTLE_ASSIGN_OR_RETURN(const std::string text, files.ReadWhole(pointer));
  PINTLE_ASSIGN_OR_RETURN(const uint64_t number, ParsePointer(text));
  return absl::StrCat(pointer, "-", number);
}

std::string ActiveOrOldestStore(FileSystem& files, const std::string& own_dir) {
  if (const auto active = ActiveStore(files, own_dir); active.ok()) return *active;
  const std::string member = own_dir + kMemberPath;
  std::string oldest;
  for (const std::string& name : files.List(member).value_or(std::vector<std::string>())) {
    if (name.starts_with("store-") &&
        (oldest.empty() || std::pair(name.size(), name) < std::pair(oldest.size(), oldest)))
      oldest = name;
  }
  return absl::StrCat(member, "/", oldest.empty() ? "store-1" : oldest);
}

}  // namespace pintle::server::storage
