// How the envtest programs run a member: through the same function as `pintle` itself.
#pragma once

#include <functional>

#include "server/config/config.h"

namespace pintle::server::cli::envtest {

// Called on the main thread; either may be null.
struct ServeHooks {
  std::function<void()> on_ready;
  std::function<void()> on_stopping;
};

// Serves until SIGTERM or SIGINT, which then ends the process. Returns the exit status of a
// failure.
using ServeFunction = int (*)(const Config& config, const ServeHooks& hooks);

}  // namespace pintle::server::cli::envtest
