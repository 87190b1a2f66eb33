// ApiMetrics: kube-apiserver's main series, under its names, labels and buckets. Threads: any.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "kv/read_view.h"
#include "net/http/http.h"
#include "server/kube/metrics/metric_family.h"
#include "server/kube/request/request.h"

namespace pintle::server::kube {

class ApiMetrics : public std::enable_shared_from_this<ApiMetrics> {
 public:
  ApiMetrics();

  // The same exchange, counted from now until its response is complete.
  std::shared_ptr<net::HttpExchange> Measure(std::shared_ptr<net::HttpExchange> exchange,
                                             const net::HttpRequest& request,
                                             const RequestInfo& info);
  // `path` must be one of a few: "/readyz".
  std::shared_ptr<net::HttpExchange> MeasurePath(std::shared_ptr<net::HttpExchange> exchange,
                                                 std::string_view path);

  // `type`: "admit" or "validate". `operation`: "CREATE".
  void RecordAdmissionStep(std::string_view type, std::string_view operation, bool rejected,
                           absl::Duration took);
  struct WebhookCall {
    std::string_view name;
    std::string_view type;  // "admit" or "validating"
    std::string_view operation;
    int code = 200;
    bool failed = false;  // it gave no verdict
    bool rejected = false;
    absl::Duration took;
  };
  void RecordWebhookCall(const WebhookCall& call);
  void RecordWatchEvents(const Resource& resource, size_t count);

  // With the objects that `view` holds of each resource.
  void AddTo(admin::Page& page, const Registry& registry, const kv::ReadView& view) const;

 private:
  class MeasuredExchange;

  MetricFamily requests_, durations_, in_flight_, long_running_, watch_events_;
  MetricFamily admission_steps_;
  MetricFamily webhook_durations_, webhook_requests_, webhook_rejections_, webhooks_failed_open_;
};

}  // namespace pintle::server::kube
