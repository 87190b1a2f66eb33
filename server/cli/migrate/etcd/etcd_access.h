// What a running etcd permits, found by asking it. Changes nothing in it. Blocks.
#pragma once

#include <optional>

#include "absl/status/statusor.h"
#include "server/cli/client/client.h"
#include "server/convert/takeover/auth_listing.h"
#include "server/health/finding.h"

namespace pintle::server::cli {

// Needs a quorum, and the role root.
absl::StatusOr<takeover::AuthListing> AuthOfEtcd(Client& etcd);

// Tries, without a login, the calls for which only newer releases of etcd and Pintle need one.
// nullopt: authentication is disabled.
std::optional<health::Finding> CheckCallsWithoutLogin(Client& etcd);

}  // namespace pintle::server::cli
