// Converts a data directory from format 2, whose store is LevelDB, to format 3, whose store is
// segments (docs/formats/data-dir.md).
//
// The new store is built next to the old one, read back, and then activated. A store's files, not
// the identity, tell whether it needs converting, because a crash may have interrupted this
// conversion, or the one that releases 1.1.0 and 1.2.0 had for the opposite direction.
#pragma once

#include "absl/status/status.h"
#include "server/convert/backup/progress.h"
#include "server/storage/data_dir.h"
#include "server/storage/file_system.h"

namespace pintle::server::conversion {

// Blocks, and does nothing in format 3. Records that came back are set aside
// (resurrected_records.h). `files` must draw on the disk reserve, which counts as free space.
// Errors: DATA_LOSS only if the active store is corrupt; FAILED_PRECONDITION, with advice, if space
// is lacking; those of `progress` and of the disk.
absl::Status Upgrade(storage::FileSystem& files, storage::DataDir& dir,
                     const backup::StoppableProgress& progress);

}  // namespace pintle::server::conversion
