// RunControllers: the main loop of a program made of Controllers (docs/controllers.md).
//
//   absl::Status status = RunControllers(config, {.name = "site-controller"}, {Factory<Sites>()});
//
// The controllers are created when the process is elected. When it loses the Lease they are
// destroyed, no callback of a request under way runs, and the process is a candidate again. Returns
// OK after SIGTERM or SIGINT, having released the Lease; an error, before anything has run, for bad
// options or credentials that cannot be read. An unreachable server, or a factory that throws, is
// logged and retried. Thread: call it from main before other threads exist; factories and
// controllers run on one new thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "client/cluster_config.h"
#include "client/controllers/framework/controller.h"
#include "client/leader_election.h"

namespace pintle::client::controllers {

struct RunOptions {
  std::string name;  // the user agent, and the source of Events
  bool leader_elect = true;
  // Defaults for empty fields: the config's namespace, `name`, and an identity unique to the
  // process.
  LeaderElectionOptions election{.name_space = "", .name = "", .identity = ""};
  KubeClientOptions client{};
  // For /healthz and /readyz, and for /metrics: "host:port" or ":port". Empty or "0": not served.
  std::string health_probe_bind_address{};
  std::string metrics_bind_address{};
};

using ControllerFactory = std::function<std::unique_ptr<Controller>(Context)>;

template <typename T>
ControllerFactory Factory() {
  return [](Context context) { return std::make_unique<T>(context); };
}

absl::Status RunControllers(const ClusterConfig& config, RunOptions options,
                            const std::vector<ControllerFactory>& factories);

}  // namespace pintle::client::controllers
