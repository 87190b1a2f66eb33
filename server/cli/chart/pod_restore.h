// The restores that the Helm chart's pods make before their members start: a request with an ID,
// and the automatic one after the loss of all volumes (docs/decisions/0044-chart.md). No member's
// data is replaced until all members have stopped, and have read the same state. Blocks.
#pragma once

#include "absl/status/status.h"
#include "server/cli/host/installation.h"
#include "server/cli/past/past_options.h"

namespace pintle::server::cli {

// Returns once the member may start. `requested` counts only with Config::restore_id.
absl::Status RestorePod(const Installation& installation, const Connector& connector,
                        const PastOptions& requested, bool is_automatic);

}  // namespace pintle::server::cli
