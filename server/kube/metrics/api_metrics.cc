#include "server/kube/metrics/api_metrics.h"

#include <set>
#include <utility>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/request/discovery.h"
#include "server/kube/storage/read_range.h"
#include "server/kube/storage/stored_form.h"
#include "server/metrics/page.h"

namespace pintle::server::kube {
namespace {

std::string_view BoolLabel(bool value) { return value ? "true" : "false"; }

// Of the versions in kinds/older_versions.cc, which kube-apiserver no longer serves.
std::string_view RemovedRelease(const Resource& resource) {
  if (resource.crd != nullptr || !Contains(resource.version, "beta")) return "";
  if (resource.group == "storage.k8s.io") return "1.27";
  return resource.group == "autoscaling" ? "1.26" : "1.25";
}

void AddBuildInfo(metrics::Page& page) {
  const Json version = VersionDocument();
  metrics::Labels labels;
  for (const auto& [label, field] : {std::pair("build_date", "buildDate"),
                                     {"compiler", "compiler"},
                                     {"git_commit", "gitCommit"},
                                     {"git_tree_state", "gitTreeState"},
                                     {"git_version", "gitVersion"},
                                     {"go_version", "goVersion"},
                                     {"major", "major"},
                                     {"minor", "minor"},
                                     {"platform", "platform"}})
    labels.emplace_back(label, StringAt(version, {field}));
  page.Gauge("kubernetes_build_info", "The Kubernetes release that is served.", 1,
             std::move(labels));
}

void AddApiServices(metrics::Page& page, const StoreView& view) {
  const Resource& row = *FindResource("apiregistration.k8s.io", "v1", "apiservices");
  const Result<std::vector<Stored>> all = ReadRange(view, row, CollectionRange(row, ""));
  if (!all.ok()) return;
  for (const Stored& each : *all) {
    page.Gauge("aggregator_unavailable_apiservice", "1 if the APIService is not available.",
               HasCondition(each.object, "Available") ? 0 : 1,
               {{"name", StringAt(each.object, {"metadata", "name"})}});
  }
}

}  // namespace

ApiMetrics::ApiMetrics(std::shared_ptr<activity::Activity> activity)
    : activity_(std::move(activity)) {
  pod_exemptions_.Record(LabelValues({"create", "pod", ""}), 0);
}

void ApiMetrics::RecordClientCertificate(absl::Duration remaining) {
  certificate_lifetimes_.Record(LabelValues({""}), absl::ToDoubleSeconds(remaining));
}

void ApiMetrics::RecordDeprecatedUse(const Resource& resource, std::string_view subresource) {
  deprecated_uses_.Set(LabelValues({resource.group, resource.version, resource.plural, subresource,
                                    RemovedRelease(resource)}),
                       1);
}

void ApiMetrics::RecordUnavailableApi(std::string_view name, std::string_view reason) {
  unavailable_apis_.Record(LabelValues({name, reason}), 1);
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

void ApiMetrics::RecordPodSecurity(const RequestInfo& info, bool is_create,
                                   const std::string& verdict) {
  const std::string labels = LabelValues(
      {is_create ? "create" : "update", info.resource->kind == "Pod" ? "pod" : "controller",
       info.subresource == nullptr ? "" : info.subresource->name});
  (verdict.empty() ? pod_exemptions_ : pod_verdicts_).Record(verdict + labels, 1);
}

void ApiMetrics::RecordWatchEvents(const Resource& resource, size_t count) {
  watch_events_.Record(LabelValues({resource.group, resource.version, resource.plural}),
                       static_cast<double>(count));
}

void ApiMetrics::RecordHealthCheck(std::string_view name, std::string_view type, bool passed) {
  health_.Set(LabelValues({name, type}), passed ? 1 : 0);
  health_checks_.Record(LabelValues({name, type, passed ? "success" : "error"}), 1);
}

void ApiMetrics::DropOutdated(const Subjects& subjects) {
  using Values = MetricFamily::Values;
  const auto has_resource = [&](Values labels) {
    return labels[0].empty() || subjects.has_resource(labels[0], labels[1], labels[2]);
  };
  for (MetricFamily* family : {&watch_events_, &deprecated_uses_}) family->DropUnless(has_resource);
  // These begin with the component.
  for (MetricFamily* family :
       {&requests_, &durations_, &sli_durations_, &response_sizes_, &terminations_, &long_running_})
    family->DropUnless([&](Values labels) { return has_resource(labels.subspan(1)); });
  for (MetricFamily* family :
       {&webhook_durations_, &webhook_requests_, &webhook_rejections_, &webhooks_failed_open_})
    family->DropUnless([&](Values labels) { return subjects.has_webhook(labels[0]); });
  unavailable_apis_.DropUnless([&](Values labels) { return subjects.has_api_service(labels[0]); });
}

void ApiMetrics::AddHealthChecksTo(metrics::Page& page) const {
  health_.AddTo(page);
  health_checks_.AddTo(page);
}

void ApiMetrics::ByKind::AddTo(metrics::Page& page, const std::string& name,
                               const std::string& help) {
  const RecentPeak::Time now = std::chrono::steady_clock::now();
  page.Gauge(name, help, static_cast<double>(mutating.Peak(now)), {{"request_kind", "mutating"}});
  page.Gauge(name, help, static_cast<double>(read_only.Peak(now)), {{"request_kind", "readOnly"}});
}

void ApiMetrics::AddTo(metrics::Page& page, const Registry& registry, const StoreView& view) {
  for (const MetricFamily* family :
       {&requests_, &durations_, &sli_durations_, &response_sizes_, &terminations_,
        &certificate_lifetimes_, &deprecated_uses_, &unavailable_apis_, &other_requests_,
        &long_running_, &watch_events_, &admission_steps_, &webhook_durations_, &webhook_requests_,
        &webhook_rejections_, &webhooks_failed_open_, &pod_verdicts_, &pod_exemptions_})
    family->AddTo(page);
  executing_.AddTo(
      page, "apiserver_current_inflight_requests",
      "The most requests that were served at once in the last second, without long-running ones.");
  queued_.AddTo(page, "apiserver_current_inqueue_requests",
                "The most requests that waited for a seat in the last second.");
  AddBuildInfo(page);
  AddApiServices(page, view);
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
