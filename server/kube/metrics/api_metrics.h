// ApiMetrics: kube-apiserver's main series, under its names, labels and buckets. Threads: any.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "net/http/http.h"
#include "server/activity/activity.h"
#include "server/activity/response_totals.h"
#include "server/kube/metrics/metric_family.h"
#include "server/kube/metrics/recent_peak.h"
#include "server/kube/request/request.h"
#include "server/kube/storage/store_view.h"

namespace pintle::server::kube {

class ApiMetrics {
 public:
  explicit ApiMetrics(std::shared_ptr<activity::Activity> activity);

  const activity::ResponseTotals& totals() const { return totals_; }
  bool HasRequestsInFlight() const { return queued_.count() > 0 || executing_.count() > 0; }
  bool HasWritesInFlight() const {
    return queued_.mutating.count() > 0 || executing_.mutating.count() > 0;
  }
  void RecordClientCertificate(absl::Duration remaining);
  void RecordDeprecatedUse(const Resource& resource, std::string_view subresource);
  void RecordUnavailableApi(std::string_view name, std::string_view reason);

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
  // `verdict`: the LabelValues of decision, level, version and mode. Empty: it is exempt.
  void RecordPodSecurity(const RequestInfo& info, bool is_create, const std::string& verdict);
  void RecordWatchEvents(const Resource& resource, size_t count);
  // `type`: "healthz", "livez" or "readyz".
  void RecordHealthCheck(std::string_view name, std::string_view type, bool passed);

  // What label values can name. The resource is empty in the series of an aggregated API.
  struct Subjects {
    absl::FunctionRef<bool(std::string_view group, std::string_view version,
                           std::string_view resource)>
        has_resource;
    absl::FunctionRef<bool(std::string_view name)> has_webhook, has_api_service;
  };
  // Removes the series of what no longer exists.
  void DropOutdated(const Subjects& subjects);

  void AddHealthChecksTo(metrics::Page& page) const;  // for /metrics/slis
  // With the objects that `view` holds of each resource.
  void AddTo(metrics::Page& page, const Registry& registry, const StoreView& view);

 private:
  friend class MeasuredExchange;
  using Type = MetricFamily::Type;

  struct ByKind {
    int64_t count() const { return mutating.count() + read_only.count(); }
    void AddTo(metrics::Page& page, const std::string& name, const std::string& help);

    RecentPeak mutating, read_only;
  };

  MetricFamily requests_{{"apiserver_request_total",
                          "Requests that were served, throttled or failed by the server.",
                          Type::kCounter,
                          {"component", "group", "version", "resource", "subresource", "scope",
                           "verb", "dry_run", "code"}}};
  MetricFamily other_requests_{{"pintle_api_other_requests_total",
                                "Requests that apiserver_request_total leaves out, as upstream's "
                                "does: denied, unknown and aggregated ones, and most pages.",
                                Type::kCounter,
                                {"code"}}};
  MetricFamily durations_{
      {"apiserver_request_duration_seconds",
       "Time from the request to the end of the response.",
       Type::kHistogram,
       {"component", "group", "version", "resource", "subresource", "scope", "verb", "dry_run"},
       {0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1,  1.25, 1.5, 2,
        3,     4,     5,    6,   8,   10,  15,  20,  30, 45,   60}}};
  MetricFamily sli_durations_{
      {"apiserver_request_sli_duration_seconds",
       "The same without dry runs and watches, and without the time in admission webhooks and flow "
       "control.",
       Type::kHistogram,
       {"component", "group", "version", "resource", "subresource", "scope", "verb"},
       {0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60}}};
  MetricFamily response_sizes_{
      {"apiserver_response_sizes",
       "Bytes of the responses to GET and LIST requests, as they are sent.",
       Type::kHistogram,
       {"component", "group", "version", "resource", "subresource", "scope", "verb"},
       {1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9}}};
  MetricFamily terminations_{
      {"apiserver_request_terminations_total",
       "Requests that timed out, or were rejected because of overload.",
       Type::kCounter,
       {"component", "group", "version", "resource", "subresource", "scope", "verb", "code"}}};
  ByKind queued_, executing_;
  MetricFamily long_running_{
      {"apiserver_longrunning_requests",
       "Open watches, log streams, exec sessions and proxied requests.",
       Type::kGauge,
       {"component", "group", "version", "resource", "subresource", "scope", "verb"}}};
  MetricFamily watch_events_{{"apiserver_watch_events_total",
                              "Events sent to watch clients.",
                              Type::kCounter,
                              {"group", "version", "resource"}}};
  MetricFamily admission_steps_{
      {"apiserver_admission_step_admission_duration_seconds",
       "Latency of all mutating (admit) or validating admission of a write.",
       Type::kHistogram,
       {"type", "operation", "rejected"},
       {0.005, 0.025, 0.1, 0.5, 1, 2.5}}};
  MetricFamily webhook_durations_{{"apiserver_admission_webhook_admission_duration_seconds",
                                   "Latency of calls to admission webhooks.",
                                   Type::kHistogram,
                                   {"name", "type", "operation", "rejected"},
                                   {0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 25}}};
  MetricFamily webhook_requests_{{"apiserver_admission_webhook_request_total",
                                  "Calls to admission webhooks.",
                                  Type::kCounter,
                                  {"name", "type", "operation", "rejected", "code"}}};
  MetricFamily webhook_rejections_{{"apiserver_admission_webhook_rejection_count",
                                    "Requests that a webhook denied, or that failed with it.",
                                    Type::kCounter,
                                    {"name", "type", "operation", "error_type", "rejection_code"}}};
  MetricFamily webhooks_failed_open_{{"apiserver_admission_webhook_fail_open_count",
                                      "Failed calls to webhooks with failurePolicy Ignore.",
                                      Type::kCounter,
                                      {"name", "type"}}};
  MetricFamily pod_verdicts_{{"pod_security_evaluations_total",
                              "Verdicts of the PodSecurity plugin.",
                              Type::kCounter,
                              {"decision", "policy_level", "policy_version", "mode",
                               "request_operation", "resource", "subresource"}}};
  MetricFamily pod_exemptions_{{"pod_security_exemptions_total",
                                "Requests that are exempt from the PodSecurity plugin.",
                                Type::kCounter,
                                {"request_operation", "resource", "subresource"}}};
  MetricFamily certificate_lifetimes_{
      {"apiserver_client_certificate_expiration_seconds",
       "Remaining lifetime of the certificate of each request that has one.",
       Type::kHistogram,
       {},
       {0, 1800, 3600, 7200, 21600, 43200, 86400, 172800, 345600, 604800, 2592000, 7776000,
        15552000, 31104000}}};
  MetricFamily deprecated_uses_{
      {"apiserver_requested_deprecated_apis",
       "1 for each deprecated API that has been requested.",
       Type::kGauge,
       {"group", "version", "resource", "subresource", "removed_release"}}};
  MetricFamily unavailable_apis_{{"aggregator_unavailable_apiservice_total",
                                  "How often this member has marked an APIService as unavailable.",
                                  Type::kCounter,
                                  {"name", "reason"}}};
  MetricFamily health_{{"kubernetes_healthcheck",
                        "1 if the check passed when it last ran.",
                        Type::kGauge,
                        {"name", "type"}}};
  MetricFamily health_checks_{{"kubernetes_healthchecks_total",
                               "Runs of each health check, by result.",
                               Type::kCounter,
                               {"name", "type", "status"}}};
  activity::ResponseTotals totals_;
  const std::shared_ptr<activity::Activity> activity_;
};

}  // namespace pintle::server::kube
