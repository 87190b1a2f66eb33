#include "server/storage/store/unlisted_segments.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "kv/record/gap.h"
#include "server/storage/store/manifest.h"
#include "server/storage/store/segment_files.h"
#include "server/storage/store/table_index.h"

namespace pintle::server::storage {

kv::Revision LastRevisionInFile(FileSystem& files, const std::string& path) {
  const absl::StatusOr<std::string> bytes = files.ReadWhole(path);
  return bytes.ok() ? LastRevisionInTable(*bytes) : kv::kLastRevision;
}

bool HasUnlistedRecordsAfter(FileSystem& files, const std::string& directory, int64_t revision) {
  const absl::StatusOr<Committed> manifest = Manifest(files, directory, 0).Load();
  if (!manifest.ok()) return false;
  std::set<uint64_t> listed;
  for (const Segment& segment : *manifest->segments) listed.insert(segment.file->number);
  const absl::StatusOr<std::vector<std::string>> names = files.List(directory);
  return !names.ok() || std::ranges::any_of(*names, [&](const std::string& name) {
    const std::optional<uint64_t> number = SegmentFiles::NumberOf(name);
    return number && !listed.contains(*number) &&
           LastRevisionInFile(files, absl::StrCat(directory, "/", name)).main > revision;
  });
}

}  // namespace pintle::server::storage
