// StatusServer: a controller process's /healthz, /readyz and /metrics, over plain HTTP and without
// authentication. They are served on the Loop's thread, so a blocked Loop fails its liveness probe.
// Create and destroy it on another thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "client/loop_metrics.h"
#include "net/server.h"

namespace pintle::client {

class StatusServer final : private net::HttpHandler {
 public:
  // Without `metrics`, it serves only the probes.
  StatusServer(net::IoThreads& threads, std::function<bool()> is_ready, const LoopMetrics* metrics);

  // "host:port", or ":port" for all addresses. Empty or "0": nowhere.
  absl::Status Listen(const std::string& address);

 private:
  void Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) override;

  const std::function<bool()> is_ready_;
  const LoopMetrics* const metrics_;
  net::Server server_;
};

}  // namespace pintle::client
