// FlowMetrics: the main apiserver_flowcontrol_* series, under upstream's names. Threads: any.
#pragma once

#include "server/kube/metrics/metric_family.h"

namespace pintle::server::kube {

struct FlowMetrics {
  using Type = MetricFamily::Type;

  MetricFamily dispatched{{"apiserver_flowcontrol_dispatched_requests_total",
                           "Requests that have begun to execute.",
                           Type::kCounter,
                           {"flow_schema", "priority_level"}}};
  MetricFamily rejected{{"apiserver_flowcontrol_rejected_requests_total",
                         "Requests that flow control has rejected.",
                         Type::kCounter,
                         {"flow_schema", "priority_level", "reason"}}};
  MetricFamily queued{{"apiserver_flowcontrol_current_inqueue_requests",
                       "Requests that wait for a seat.",
                       Type::kGauge,
                       {"flow_schema", "priority_level"}}};
  MetricFamily executing{
      {"apiserver_flowcontrol_current_executing_requests",
       "Requests that are executing, including those that wait for a webhook or their client.",
       Type::kGauge,
       {"flow_schema", "priority_level"}}};
  MetricFamily seats{{"apiserver_flowcontrol_current_executing_seats",
                      "Seats that are occupied.",
                      Type::kGauge,
                      {"flow_schema", "priority_level"}}};
  MetricFamily waits{{"apiserver_flowcontrol_request_wait_duration_seconds",
                      "Time that requests have waited for a seat.",
                      Type::kHistogram,
                      {"flow_schema", "priority_level", "execute"},
                      {0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30}}};
};

}  // namespace pintle::server::kube
