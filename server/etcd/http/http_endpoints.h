// What etcd serves over plain HTTP on its client port: /health, /livez, /readyz, /version,
// /metrics, /debug/vars; pprof.h; the gateway (gateway.h); and replace_member.h. Everything else is
// 404.
//
// Thread: the exchange's. The member outlives it; an answer of the member that comes after the
// exchange's end is dropped.
#pragma once

#include <memory>
#include <string>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "base/shared_bytes.h"
#include "net/http/http.h"
#include "server/etcd/http/gateway.h"
#include "server/etcd/service.h"

namespace pintle::server::etcd {

class HttpEndpoints final : public net::HttpHandler {
 public:
  explicit HttpEndpoints(ServicePtr service) : service_(std::move(service)) {}

  // Before the first request, if at all. It outlives this.
  void UseGateway(const Gateway& gateway) { gateway_ = &gateway; }

  void Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) override;

 private:
  using ExchangePtr = std::shared_ptr<net::HttpExchange>;

  void Health(const net::HttpRequest& request, ExchangePtr exchange) const;
  void Version(const net::HttpRequest& request, const ExchangePtr& exchange) const;
  void Vars(const net::HttpRequest& request, const ExchangePtr& exchange) const;
  void Metrics(const ExchangePtr& exchange);
  base::SharedBytes RecentMetrics();

  const ServicePtr service_;
  const Gateway* gateway_ = nullptr;
  base::Mutex mutex_;
  base::SharedBytes recent_metrics_ ABSL_GUARDED_BY(mutex_);
  absl::Time recent_metrics_time_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
};

}  // namespace pintle::server::etcd
