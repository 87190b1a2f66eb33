#include "server/kube/metrics/api_metrics.h"

#include <chrono>
#include <set>
#include <utility>

#include "net/http/forwarding_exchange.h"
#include "object/text.h"
#include "server/admin/page.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

using MetricType = MetricFamily::Type;

std::string_view VerbLabel(const net::HttpRequest& request, const RequestInfo& info) {
  if (IsRelayed(info.handler())) return "CONNECT";
  if (info.verb == Verb::kList) return "LIST";
  if (info.verb == Verb::kWatch) return "WATCH";
  if (info.verb == Verb::kPatch && Contains(request.headers.Get("content-type"), "apply-patch"))
    return "APPLY";
  return request.method;  // one of those that the resource's verbs allow
}

std::string_view ScopeLabel(const RequestInfo& info) {
  if (!info.name.empty() || info.verb == Verb::kCreate) return "resource";
  return info.name_space.empty() ? "cluster" : "namespace";
}

std::string_view BoolLabel(bool value) { return value ? "true" : "false"; }

}  // namespace

class ApiMetrics::MeasuredExchange final : public net::ForwardingExchange {
 public:
  // It counts in `gauge` while it lasts; null: in none.
  MeasuredExchange(std::shared_ptr<net::HttpExchange> inner, std::shared_ptr<ApiMetrics> metrics,
                   std::string labels, MetricFamily* gauge, std::string gauge_labels)
      : ForwardingExchange(std::move(inner)),
        metrics_(std::move(metrics)),
        labels_(std::move(labels)),
        gauge_(gauge),
        gauge_labels_(std::move(gauge_labels)) {
    if (gauge_ != nullptr) gauge_->Record(gauge_labels_, 1);
  }
  // The 500 after an exception is sent underneath this wrapper.
  ~MeasuredExchange() override { Complete(inner().executor().failed() ? 500 : status_); }

  void Respond(int status, net::Headers headers, std::string body) override {
    Complete(status);
    inner().Respond(status, std::move(headers), std::move(body));
  }
  void Start(int status, net::Headers headers) override {
    status_ = status;
    inner().Start(status, std::move(headers));
  }
  void Finish() override {
    Complete(status_);
    inner().Finish();
  }
  bool Upgrade(net::Headers headers, absl::AnyInvocable<void(std::string)> on_message) override {
    return NoteUpgrade(inner().Upgrade(std::move(headers), std::move(on_message)));
  }
  bool SwitchProtocols(std::string_view protocol, const net::Headers& headers,
                       absl::AnyInvocable<void(std::string)> on_bytes) override {
    return NoteUpgrade(inner().SwitchProtocols(protocol, headers, std::move(on_bytes)));
  }

 private:
  using Clock = std::chrono::steady_clock;

  bool NoteUpgrade(bool upgraded) {
    if (upgraded) status_ = 101;
    return upgraded;
  }

  // 0: the client left before there was a response.
  void Complete(int status) {
    const std::shared_ptr<ApiMetrics> metrics = std::exchange(metrics_, nullptr);
    if (metrics == nullptr) return;
    if (gauge_ != nullptr) gauge_->Record(gauge_labels_, -1);
    if (status == 0) return;
    metrics->durations_.Record(labels_,
                               std::chrono::duration<double>(Clock::now() - start_).count());
    labels_.append(std::to_string(status)).push_back('\0');
    metrics->requests_.Record(labels_, 1);
  }

  std::shared_ptr<ApiMetrics> metrics_;  // null once it is counted
  std::string labels_;
  MetricFamily* const gauge_;
  const std::string gauge_labels_;
  const Clock::time_point start_ = Clock::now();
  int status_ = 0;  // of a stream
};

ApiMetrics::ApiMetrics()
    : requests_({"apiserver_request_total",
                 "Authorized requests that have completed, by response code.",
                 MetricType::kCounter,
                 {"component", "group", "version", "resource", "subresource", "scope", "verb",
                  "dry_run", "code"}}),
      durations_(
          {"apiserver_request_duration_seconds",
           "Time from authorization to the end of the response.",
           MetricType::kHistogram,
           {"component", "group", "version", "resource", "subresource", "scope", "verb", "dry_run"},
           {0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1,  1.25, 1.5, 2,
            3,     4,     5,    6,   8,   10,  15,  20,  30, 45,   60}}),
      in_flight_({"apiserver_current_inflight_requests",
                  "Requests that are queued or being served, without long-running ones.",
                  MetricType::kGauge,
                  {"request_kind"}}),
      long_running_(
          {"apiserver_longrunning_requests",
           "Open watches, log streams, exec sessions and proxied requests.",
           MetricType::kGauge,
           {"component", "group", "version", "resource", "subresource", "scope", "verb"}}),
      watch_events_({"apiserver_watch_events_total",
                     "Events sent to watch clients.",
                     MetricType::kCounter,
                     {"group", "version", "resource"}}),
      admission_steps_({"apiserver_admission_step_admission_duration_seconds",
                        "Latency of all mutating (admit) or validating admission of a write.",
                        MetricType::kHistogram,
                        {"type", "operation", "rejected"},
                        {0.005, 0.025, 0.1, 0.5, 1, 2.5}}),
      webhook_durations_({"apiserver_admission_webhook_admission_duration_seconds",
                          "Latency of calls to admission webhooks.",
                          MetricType::kHistogram,
                          {"name", "type", "operation", "rejected"},
                          {0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 25}}),
      webhook_requests_({"apiserver_admission_webhook_request_total",
                         "Calls to admission webhooks.",
                         MetricType::kCounter,
                         {"name", "type", "operation", "rejected", "code"}}),
      webhook_rejections_({"apiserver_admission_webhook_rejection_count",
                           "Requests that a webhook denied, or that failed with it.",
                           MetricType::kCounter,
                           {"name", "type", "operation", "error_type", "rejection_code"}}),
      webhooks_failed_open_({"apiserver_admission_webhook_fail_open_count",
                             "Failed calls to webhooks with failurePolicy Ignore.",
                             MetricType::kCounter,
                             {"name", "type"}}) {
  for (const char* kind : {"mutating", "readOnly"}) in_flight_.Record(LabelValues({kind}), 0);
}

std::shared_ptr<net::HttpExchange> ApiMetrics::Measure(std::shared_ptr<net::HttpExchange> exchange,
                                                       const net::HttpRequest& request,
                                                       const RequestInfo& info) {
  const Resource& resource = *info.resource;
  std::string labels =
      LabelValues({"apiserver", resource.group, resource.version, resource.plural,
                   info.subresource_name(), ScopeLabel(info), VerbLabel(request, info)});
  const bool long_running = info.verb == Verb::kWatch || IsRelayed(info.handler());
  const bool reads = info.verb == Verb::kGet || info.verb == Verb::kList;
  std::string gauge_labels = long_running ? labels : LabelValues({reads ? "readOnly" : "mutating"});
  labels.append(info.query.Get("dryRun") == "All" ? "All" : "").push_back('\0');
  return std::make_shared<MeasuredExchange>(
      std::move(exchange), shared_from_this(), std::move(labels),
      long_running ? &long_running_ : &in_flight_, std::move(gauge_labels));
}

std::shared_ptr<net::HttpExchange> ApiMetrics::MeasurePath(
    std::shared_ptr<net::HttpExchange> exchange, std::string_view path) {
  return std::make_shared<MeasuredExchange>(std::move(exchange), shared_from_this(),
                                            LabelValues({"", "", "", "", path, "", "GET", ""}),
                                            nullptr, "");
}

void ApiMetrics::RecordAdmissionStep(std::string_view type, std::string_view operation,
                                     bool rejected, absl::Duration took) {
  admission_steps_.Record(LabelValues({type, operation, BoolLabel(rejected)}),
                          absl::ToDoubleSeconds(took));
}

void ApiMetrics::RecordWebhookCall(const WebhookCall& call) {
  const std::string code = StrCat(call.code);
  const std::string labels =
      LabelValues({call.name, call.type, call.operation, BoolLabel(call.rejected)});
  webhook_durations_.Record(labels, absl::ToDoubleSeconds(call.took));
  webhook_requests_.Record(labels + LabelValues({code}), 1);
  if (call.rejected) {
    webhook_rejections_.Record(
        LabelValues({call.name, call.type, call.operation,
                     call.failed ? "calling_webhook_error" : "no_error", code}),
        1);
  } else if (call.failed) {
    webhooks_failed_open_.Record(LabelValues({call.name, call.type}), 1);
  }
}

void ApiMetrics::RecordWatchEvents(const Resource& resource, size_t count) {
  watch_events_.Record(LabelValues({resource.group, resource.version, resource.plural}),
                       static_cast<double>(count));
}

void ApiMetrics::AddTo(admin::Page& page, const Registry& registry,
                       const kv::ReadView& view) const {
  for (const MetricFamily* family :
       {&requests_, &durations_, &in_flight_, &long_running_, &watch_events_, &admission_steps_,
        &webhook_durations_, &webhook_requests_, &webhook_rejections_, &webhooks_failed_open_})
    family->AddTo(page);
  std::set<std::string_view> counted;  // the versions of a resource share their objects
  for (const Resource* resource : registry.resources()) {
    const bool is_stored = resource->handler == SubresourceHandler::kNone && !resource->is_review &&
                           resource->make_all == nullptr;
    if (!is_stored || !counted.insert(resource->storage_prefix).second) continue;
    const auto stored = view.Range({.range = CollectionRange(*resource, ""), .count_only = true});
    const auto count = static_cast<double>(stored.ok() ? stored->count : -1);
    page.Gauge("apiserver_storage_objects", "Stored objects; -1 if they cannot be counted.", count,
               {{"resource", resource->qualified()}});
    page.Gauge("apiserver_resource_objects", "Stored objects; -1 if they cannot be counted.", count,
               {{"group", resource->group}, {"resource", resource->plural}});
  }
}

}  // namespace pintle::server::kube
