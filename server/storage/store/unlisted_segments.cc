#include "server/storage/store/unlisted_segments.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "kv/record/gap.h"
#include "kv/record/record.h"
#include "server/storage/fatal.h"
#include "server/storage/log/log_place.h"
#include "server/storage/overlay_file_system.h"
#include "server/storage/set_aside.h"
#include "server/storage/store/manifest.h"
#include "server/storage/store/segment_files.h"
#include "server/storage/store/table_index.h"

namespace pintle::server::storage {

absl::StatusOr<std::map<uint64_t, kv::Revision>> FindUnlistedSegments(FileSystem& files,
                                                                      const std::string& directory,
                                                                      const Segments& segments) {
  std::set<uint64_t> listed;
  for (const Segment& segment : segments) listed.insert(segment.file->number);
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(directory));
  std::map<uint64_t, kv::Revision> unlisted;
  for (const std::string& name : names) {
    const std::optional<uint64_t> number = SegmentFiles::NumberOf(name);
    if (!number || listed.contains(*number)) continue;
    const absl::StatusOr<std::string> bytes = files.ReadWhole(absl::StrCat(directory, "/", name));
    kv::Revision& last = unlisted[*number] = bytes.ok() ? kv::Revision() : kv::kLastRevision;
    if (!bytes.ok()) continue;
    VisitIntactRecords(*bytes, [&](std::string_view key, std::string_view) {
      last = std::max(last, kv::ParseRecordKey(key)->revision);
    });
  }
  return unlisted;
}

absl::StatusOr<std::map<std::string, kv::Revision>> UnlistedSegmentsIn(
    FileSystem& files, const std::string& directory) {
  std::map<std::string, kv::Revision> paths;
  OverlayFileSystem read_only(files);
  const absl::StatusOr<Committed> manifest = Manifest(read_only, directory, 0).Load();
  if (!manifest.ok()) return paths;
  PINTLE_ASSIGN_OR_RETURN(const auto unlisted,
                          FindUnlistedSegments(files, directory, *manifest->segments));
  const SegmentFiles names(files, directory, /*max_open_files=*/0);
  for (const auto& [number, last] : unlisted) paths[names.PathOf(number)] = last;
  return paths;
}

bool IsRedundantSegment(FileSystem& files, const std::string& path, const kv::BackendReader& store,
                        bool was_ahead) {
  const absl::StatusOr<std::string> bytes = files.ReadWhole(path);
  if (!bytes.ok()) return absl::IsNotFound(bytes.status());
  const int64_t compacted =
      kv::ParseNumber(store.Get(kv::ScheduledCompactionKey()).value_or("")).value_or(-1);
  bool any_equal = false, any_needed = false;
  VisitIntactRecords(*bytes, [&](std::string_view key, std::string_view value) {
    if (any_needed) return;
    const absl::StatusOr<std::string> stored = store.Get(key);
    const bool is_compacted =
        absl::IsNotFound(stored.status()) && kv::ParseRecordKey(key)->revision.main <= compacted;
    any_needed = stored.ok() ? *stored != value : !is_compacted;
    any_equal |= stored.ok();
  });
  return !any_needed && (any_equal || !was_ahead);
}

absl::Status SetAsideSegment(FileSystem& files, const std::string& path) {
  const std::string store = ParentOf(path);
  const std::string target =
      UnusedPath(files, absl::StrCat(store.substr(0, store.rfind('/') + 1), kSetAsideSegment));
  PINTLE_RETURN_IF_ERROR(files.Rename(path, target));
  base::LogWarning("keeping {} as {}: it may hold records that the store lacks", path, target);
  return DieUnlessOkOrFull(files.SyncFolder(ParentOf(store)), "writing the store");
}

}  // namespace pintle::server::storage
