// This release's rules, applied to the templates in a cluster of any release. Blocks.
#pragma once

#include "absl/status/status.h"
#include "server/cli/undo/member_api.h"

namespace pintle::server::cli {

// Prints each workload that breaks a rule. An error if there is one, or if a kind cannot be listed.
absl::Status CheckAllWorkloads(HttpApi& api);

}  // namespace pintle::server::cli
