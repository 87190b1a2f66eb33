// What a store's manifest lists, read without a change to the virtual disk's files.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "server/storage/store/manifest.h"
#include "tests/sim/disk.h"

namespace pintle::sim {

absl::StatusOr<server::storage::Committed> ReadManifest(VirtualDisk& disk, const std::string& path);

// A manifest that has lost its last write may list segments that the store has rightly removed.
// They are damage too, also once the manifest has been written anew.
void CountRemovedSegmentsAsLost(VirtualDisk& disk, const std::string& directory);

}  // namespace pintle::sim
