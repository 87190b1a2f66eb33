// `pintle member`: adds, replaces and removes members, and recovers from quorum loss.
#pragma once

#include <functional>

#include "server/config/config.h"

namespace pintle::server::cli {

// `serve` runs a member until it stops, for `pintle member run`.
int MemberMain(int argc, char** argv, const std::function<int(const Config&)>& serve);

}  // namespace pintle::server::cli
