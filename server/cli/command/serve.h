// A member as a process: its log, its signals and its exit status.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "server/process/config/config.h"
#include "server/process/kubernetes_api.h"
#include "server/process/logging/logging.h"

namespace pintle::server::cli {

// Called on the main thread; each may be null.
struct ServeHooks {
  std::function<absl::Status(Config&)> before_start;  // the log is open
  std::function<void()> on_ready;
  std::function<void()> on_stopping;
  // The same settings start the member again after the loss of its disk (`pintle member run`).
  bool is_unattended = false;
};

// Serves until SIGTERM or SIGINT, which then ends the process. Returns the exit status of a
// failure. `api`: as for Server::Start.
int Serve(Config config, std::unique_ptr<KubernetesApi> api, const ServeHooks& hooks);

// Logs the error with its advice, and returns the exit status. `what`: as etcd's line says it.
int LogFailure(std::string_view what, const absl::Status& status,
               spdlog::level::level_enum level = spdlog::level::critical);

}  // namespace pintle::server::cli
