// The tables of `pintle top`, from one member, which asks the others. Blocks.
#pragma once

#include <nlohmann/json.hpp>

#include "absl/status/statusor.h"
#include "server/cli/client/client.h"

namespace pintle::server::cli {

// Every string in the result is safe to print, whatever the server has sent.
absl::StatusOr<nlohmann::json> FetchTop(Client& client, bool with_keys);

}  // namespace pintle::server::cli
