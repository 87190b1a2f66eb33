// Converts a data directory between format 2, whose store is LevelDB, and format 3, whose store is
// segments (docs/formats/data-dir.md).
//
// The new store is built next to the old one, read back, and then activated. A release that knows
// only format 2 would take segments for a corrupt store and discard them, so the identity says 3
// for as long as they may be active. A store's files, not the identity, tell whether it needs
// converting: after a crash at any point, either function can run.
//
// Both block, and do nothing if the directory is in their format already. `files` must draw on the
// disk reserve, which counts as free space. Errors: DATA_LOSS only if the active store is corrupt;
// FAILED_PRECONDITION, with advice, if space is lacking; those of `progress` and of the disk.
#pragma once

#include "absl/status/status.h"
#include "server/backup/progress.h"
#include "server/storage/data_dir.h"
#include "server/storage/file_system.h"

namespace pintle::server::conversion {

// To format 3. Records that came back are set aside (resurrected_records.h).
absl::Status Upgrade(storage::FileSystem& files, storage::DataDir& dir,
                     const backup::StoppableProgress& progress);

// To format 2. FAILED_PRECONDITION, also in that format, if release 1.0.0 would not serve
// (server/replica/cluster/downgrade_check.h).
absl::Status Downgrade(storage::FileSystem& files, storage::DataDir& dir,
                       const backup::StoppableProgress& progress);

}  // namespace pintle::server::conversion
