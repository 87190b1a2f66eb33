// Salvage: a backup of a stopped member whose files are damaged (docs/disasters.md).
//
//   1. Find the unreadable records, and look for copies (missing_records.h, sources.h).
//   2. Copy the store into a scratch directory, with a placeholder for each lost value.
//   3. Apply the rest of the WAL there (log_replay.h).
//   4. Compact the history that has holes, and drop the keys whose value is a placeholder.
//
// Blocks, and prints its progress. The member's files are only read.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/past/past_source.h"
#include "server/cli/salvage/losses.h"
#include "server/process/config/config.h"

namespace pintle::server::cli {

struct SalvageRequest {
  std::string file;
  std::optional<PastSource> own_archive;  // a failure to open it is only a warning
  std::vector<PastSource> sources;
};

absl::StatusOr<Losses> Salvage(const Config& config, const SalvageRequest& request);

}  // namespace pintle::server::cli
