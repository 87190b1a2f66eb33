// `pintle archive verify`: a drill that reads every file, restores one state and compares. Blocks.
#pragma once

#include "absl/status/status.h"
#include "server/cli/client/client.h"
#include "server/cli/past/past.h"

namespace pintle::server::cli {

// Prints what it has checked. `live`: the cluster to compare with; may be null.
absl::Status VerifyArchive(Past& past, Client* live);

}  // namespace pintle::server::cli
