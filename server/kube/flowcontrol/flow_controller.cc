#include "server/kube/flowcontrol/flow_controller.h"

#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "object/text.h"
#include "server/metrics/page.h"

namespace pintle::server::kube {
namespace {

FlowRules::Objects FlowObjectsOf(const KeptObjects<FlowObject>& kept) {
  FlowRules::Objects objects;
  for (const auto& [key, object] : kept.all()) objects.push_back(&object);
  return objects;
}

}  // namespace

FlowController::FlowController(Store& store, const Options& options)
    : options_(options),
      shares_(options.limits, options.knows_users, options.meters_cpu),
      schemas_(store, kFlowControlGroup, "flowschemas", FlowObject::Of),
      levels_(store, kFlowControlGroup, "prioritylevelconfigurations", FlowObject::Of) {}

// An object that cannot be read is left out: its requests fall to the next schema.
std::shared_ptr<const FlowRules> FlowController::Rules() {
  const base::MutexLock lock(mutex_);
  const bool schemas_changed = options_.uses_priorities && schemas_.CatchUp();
  const bool levels_changed = options_.uses_priorities && levels_.CatchUp();
  if (rules_ != nullptr && !schemas_changed && !levels_changed) return rules_;
  if (rules_ != nullptr) has_changed_ = true;
  const int64_t seats = options_.seats > 0 ? options_.seats : INT32_MAX;
  rules_ = std::make_shared<const FlowRules>(
      options_.uses_priorities ? FlowRules(FlowObjectsOf(schemas_), FlowObjectsOf(levels_), seats)
                               : FlowRules::Flat(seats));
  state_->seats.Configure(rules_->levels());
  return rules_;
}

// A flow is always one user's, whatever the distinguisher: its paused requests hold up nobody else.
TicketPtr FlowController::Classify(const Attributes& request) {
  const std::shared_ptr<const FlowRules> rules = Rules();
  const FlowSchemaPtr& schema = options_.knows_users ? rules->Match(request) : rules->exempt();
  std::string flow = StrCat(schema->name, "/", schema->by_namespace ? request.name_space : "", "/",
                            request.user->name);
  return std::make_shared<Ticket>(state_, schema, std::move(flow), shares_.Of(*request.user));
}

void FlowController::DropOutdatedSeries() {
  const std::shared_ptr<const FlowRules> rules = Rules();
  absl::flat_hash_set<std::string_view> labels;
  for (const FlowSchemaPtr& schema : rules->schemas()) labels.insert(schema->metric_labels);
  FlowMetrics& metrics = state_->metrics;
  for (MetricFamily* family : {&metrics.dispatched, &metrics.rejected, &metrics.queued,
                               &metrics.executing, &metrics.seats, &metrics.waits}) {
    family->DropUnless([&](MetricFamily::Values values) {
      return labels.contains(LabelValues({values[0], values[1]}));
    });
  }
}

void FlowController::AddTo(metrics::Page& page) {
  const FlowMetrics& metrics = state_->metrics;
  for (const MetricFamily* family : {&metrics.dispatched, &metrics.rejected, &metrics.queued,
                                     &metrics.executing, &metrics.seats, &metrics.waits})
    family->AddTo(page);
  const std::shared_ptr<const FlowRules> rules = Rules();
  for (const auto& [name, limits] : rules->levels()) {
    page.Gauge("apiserver_flowcontrol_nominal_limit_seats", "A priority level's own seats.",
               static_cast<double>(limits.nominal), {{"priority_level", name}});
  }
  page.Counter("pintle_api_deferred_steps_total",
               "Steps of requests that have queued last, because their user uses much CPU time.",
               static_cast<double>(state_->last.total() + state_->very_last.total()));
  const net::Account& total = shares_.total();
  for (const auto& [kind, budget] : {std::pair("responses", &total.responses),
                                     {"requests", &total.requests},
                                     {"headers", &total.heads},
                                     {"work", &total.work}}) {
    page.Gauge("pintle_api_memory_bytes", "Memory that is charged to the API's clients.",
               static_cast<double>(budget->used()), {{"kind", kind}});
    page.Gauge("pintle_api_memory_limit_bytes", "The limit of that memory.",
               static_cast<double>(budget->limit()), {{"kind", kind}});
  }
}

void FlowController::DropWaiting() {
  state_->seats.DropWaiting();
  state_->last.DropWaiting();
  state_->very_last.DropWaiting();
  shares_.DropWaiting();
}

}  // namespace pintle::server::kube
