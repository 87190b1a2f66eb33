// Whether a location holds an archive of the cluster that a member without data would found.
//
// The cluster ID alone does not tell: it differs from what the member's settings give if the
// cluster was migrated, has grown or has moved to other addresses. So each file also names IDs that
// follow from its writer's settings. Blocks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/format/archive_files.h"

namespace pintle::server::archive {

struct BackupState {
  uint64_t timeline = 0;
  int64_t revision = 0;
  replica::EpochChain epochs{};
};

// The name of a series that is not known to be another cluster's; nullopt: there is none. An error:
// the location cannot be listed, or a series cannot be read. With `begun_at`, only a series counts
// that has gone on from a restore of that state.
absl::StatusOr<std::optional<std::string>> FindOwnSeries(
    const ArchiveFiles& files, const std::vector<uint64_t>& settings_ids,
    const std::optional<BackupState>& begun_at = {});

}  // namespace pintle::server::archive
