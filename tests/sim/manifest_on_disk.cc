#include "tests/sim/manifest_on_disk.h"

#include <string_view>

#include "absl/strings/str_format.h"
#include "base/status_macros.h"

namespace pintle::sim {

// From a copy, because loading syncs the file.
absl::StatusOr<server::storage::Committed> ReadManifest(VirtualDisk& disk,
                                                        const std::string& path) {
  if (!disk.Exists(path) || disk.HasUnreadableSector(path)) return absl::DataLossError(path);
  const std::string bytes = disk.ReadWhatCanBeRead(path);
  const std::string_view whole = bytes;
  VirtualDisk copy(/*seed=*/1);
  PINTLE_ASSIGN_OR_RETURN(const auto file, copy.OpenForWrite("/manifest"));
  PINTLE_RETURN_IF_ERROR(file->WriteAt(0, {&whole, 1}));
  return server::storage::Manifest(copy, "", /*min_growth_bytes=*/0).Load();
}

void CountRemovedSegmentsAsLost(VirtualDisk& disk, const std::string& directory) {
  if (!disk.IsDamaged(directory + "/manifest")) return;
  const auto manifest = ReadManifest(disk, directory + "/manifest");
  if (!manifest.ok()) return;
  for (const server::storage::Segment& segment : *manifest->segments)
    disk.CountAsLostIfMissing(absl::StrFormat("%s/%06d.ldb", directory, segment.file->number));
}

}  // namespace pintle::sim
