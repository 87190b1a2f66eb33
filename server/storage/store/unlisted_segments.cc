#include "server/storage/store/unlisted_segments.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/record/gap.h"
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
    unlisted[*number] = bytes.ok() ? LastRevisionInTable(*bytes) : kv::kLastRevision;
  }
  return unlisted;
}

bool HasUnlistedRecordsAfter(FileSystem& files, const std::string& directory, int64_t revision) {
  const absl::StatusOr<Committed> manifest = Manifest(files, directory, 0).Load();
  if (!manifest.ok()) return false;
  const auto unlisted = FindUnlistedSegments(files, directory, *manifest->segments);
  return !unlisted.ok() || std::ranges::any_of(*unlisted, [&](const auto& file) {
    return file.second.main > revision;
  });
}

}  // namespace pintle::server::storage
