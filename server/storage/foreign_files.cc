#include "server/storage/foreign_files.h"

#include <deque>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/storage/layout.h"

namespace pintle::server::storage {
namespace {

bool IsDirectory(FileSystem& files, const std::string& path) { return files.Exists(path + "/"); }

// The names that etcd's and Pintle's files have within member/ and within a WAL directory.
bool LooksLikeData(FileSystem& files, const std::string& path, const std::string& name) {
  if (IsDirectory(files, path)) {
    constexpr std::string_view kStore = "store-";
    return name == "member" ||
           (name.starts_with(kStore) &&
            name.find_first_not_of("0123456789", kStore.size()) == std::string::npos);
  }
  return name == "db" || name == "db.outdated" || name == "identity.copy" ||
         name == "log.witness" || name.ends_with(".wal") || name.ends_with(".snap") ||
         name.ends_with(".snap.db");
}

}  // namespace

bool IsReservedEntry(FileSystem& files, const std::string& directory, const std::string& name) {
  const std::string entry = "/" + name;
  if (entry == kMemberPath || entry == kFencePath || entry == kRollingBackPath ||
      entry == kRollbackReadyPath || entry == kRestoringPath)
    return true;
  // An installer may well have a program named pintle, or a pintle.yaml.
  return IsDirectory(files, directory + entry) &&
         (entry == kMigratedPath || entry == kMigratingPath || name == "pintle.migration" ||
          name == "pintle.check" || name.starts_with("pintle.previous") ||
          name.starts_with("before-rollback"));
}

bool IsLinkToMissingData(FileSystem& files, const std::string& directory, const std::string& name) {
  return "/" + name == kMigratedPath && !files.Exists(directory + kMigratedPath);
}

absl::Status CheckAreForeign(FileSystem& files, const std::string& directory,
                             const std::vector<std::string>& names) {
  const auto refuse = [&](const auto&... what) {
    return absl::FailedPreconditionError(absl::StrCat(directory, " contains ", what...));
  };
  constexpr char kData[] = "what may be another member's data, or misplaced data (";
  std::deque<std::pair<std::string, int>> pending;  // paths from `directory`, and their depths
  for (const std::string& name : names) {
    if (IsReservedEntry(files, directory, name)) return refuse(kData, name, ")");
    if (IsLinkToMissingData(files, directory, name))
      return refuse("a link that may lead to missing or misplaced data (", name, ")");
    pending.emplace_back(name, 1);
  }
  for (size_t seen = 0; !pending.empty(); pending.pop_front()) {
    if (++seen > kMaxForeignEntries)
      return refuse("more than ", kMaxForeignEntries, " other files");
    const auto [entry, depth] = pending.front();
    const std::string path = absl::StrCat(directory, "/", entry);
    const std::string name = path.substr(path.rfind('/') + 1);
    if (LooksLikeData(files, path, name)) return refuse(kData, entry, ")");
    if (depth == kMaxForeignDepth || name == "lost+found" || !IsDirectory(files, path)) continue;
    const absl::StatusOr<std::vector<std::string>> inner = files.List(path);
    if (!inner.ok()) return refuse("a directory that cannot be read (", entry, ")");
    for (const std::string& each : *inner)
      pending.emplace_back(absl::StrCat(entry, "/", each), depth + 1);
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::storage
