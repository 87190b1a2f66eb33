// `pintle archive verify`: a drill that reads every file, restores one state and compares. Blocks.
#pragma once

#include "absl/status/status.h"
#include "server/cli/client/client.h"
#include "server/cli/past/past_source.h"

namespace pintle::server::cli {

// Prints what it has checked. Fails for every bad file, even if a restore does not need it.
// `live`: the cluster to compare with; may be null.
absl::Status VerifyArchive(const PastSource& source, Client* live);

}  // namespace pintle::server::cli
