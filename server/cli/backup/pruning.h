// What `pintle snapshot save --keep` deletes. Several clusters may share a place, and may have the
// same ID, so only a backup's content shows whose it is (docs/reference/backups.md). Blocks.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "server/cli/backup/backup_retention.h"
#include "server/cli/past/backup_place.h"

namespace pintle::server::cli {

// Of the backup `name` in the place's directory. It reads only a few pages. nullopt: the file does
// not say, as etcd's do not.
absl::StatusOr<std::optional<BackupLineage>> LineageOfBackup(const BackupPlace& place,
                                                             const std::string& name);

// Deletes the oldest time-stamped backups of the history of the place's own, until `count` remain
// with that one. Newer ones count but stay, since an overlapping run relies on its own.
// `own_lineage` is called only if the place has too many.
absl::Status KeepNewest(
    const BackupPlace& place, size_t count, bool dry_run,
    absl::FunctionRef<absl::StatusOr<std::optional<BackupLineage>>()> own_lineage);

// Deletes what killed runs have left in a directory.
absl::Status DeleteAbandonedParts(const BackupPlace& place, bool dry_run);

}  // namespace pintle::server::cli
