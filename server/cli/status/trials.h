// Tries the cluster as a client: commits one entry that changes nothing, and then reads through
// every client URL. Without credentials, it asks a member to make the write. Blocks, for about half
// a minute if everything times out.
#pragma once

#include <memory>

#include "server/cli/client/connector.h"
#include "server/cli/client/survey.h"

namespace pintle::server::cli {

// Adds the results to `survey`, and replaces its facts with those after the write. Does nothing if
// the members say themselves that the cluster rejects all writes. Returns a client whose read has
// worked, or null.
std::shared_ptr<Client> TryCluster(const Connector& connector, Survey& survey);

}  // namespace pintle::server::cli
