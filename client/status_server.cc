#include "client/status_server.h"

#include <utility>

#include "base/address.h"
#include "base/log.h"
#include "base/status_macros.h"

namespace pintle::client {

StatusServer::StatusServer(net::IoThreads& threads, std::function<bool()> is_ready,
                           const LoopMetrics* metrics)
    : is_ready_(std::move(is_ready)),
      metrics_(metrics),
      server_(threads,
              {.max_http_body_bytes = 1024,
               .max_header_bytes = 32768,
               .max_concurrent_streams = 16,
               .connections = std::make_shared<net::ConnectionBound>(256)},
              nullptr, *this) {}

absl::Status StatusServer::Listen(const std::string& address) {
  if (address.empty() || address == "0") return absl::OkStatus();
  const auto parsed =
      base::ParseAddress((address.starts_with(':') ? "http://0.0.0.0" : "http://") + address);
  if (!parsed.ok())
    return absl::InvalidArgumentError("the bind address '" + address + "' is not [HOST]:PORT");
  PINTLE_ASSIGN_OR_RETURN(const uint16_t port, server_.Listen(parsed->host, parsed->port));
  base::LogInfo("serving {} on {}", metrics_ != nullptr ? "metrics" : "health probes",
                base::JoinHostPort(parsed->host, port));
  return absl::OkStatus();
}

void StatusServer::Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) {
  net::Headers headers;
  headers.Add("content-type", "text/plain; version=0.0.4; charset=utf-8");
  const std::string& path = request.path;
  if (path == "/metrics" && metrics_ != nullptr)
    return exchange->Respond(200, headers, metrics_->Text());
  if (path != "/healthz" && path != "/readyz")
    return exchange->Respond(404, headers, "404 page not found\n");
  if (path == "/healthz" || is_ready_()) return exchange->Respond(200, headers, "ok");
  exchange->Respond(500, headers, "the Lease cannot be read, or the caches are not in sync\n");
}

}  // namespace pintle::client
