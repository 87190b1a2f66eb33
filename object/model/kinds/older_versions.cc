// Versions that clients of Kubernetes 1.20 to 1.24 still ask for.
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/other_version.h"
#include "object/model/kinds/typed_equal.h"

namespace pintle::model {
namespace {

// An empty selector is every pod in policy/v1 and no pod in policy/v1beta1. Each version has an
// expression for what {} is in the other; no pod has this label.
constexpr const char* kEmptySelectorLabel =
    "pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match";

Json OnlyExpression(const char* operation) {
  return {
      {"matchExpressions", Json::array({{{"key", kEmptySelectorLabel}, {"operator", operation}}})}};
}

bool SelectsNothingInParticular(const Json& selector) {
  return selector.is_object() && TypedEqual(kLabelSelectorType, selector, Json::object());
}

void TurnSelector(Json& budget, const char* here, const char* there) {
  const auto spec = budget.find("spec");
  if (spec == budget.end() || !spec->is_object() || !spec->contains("selector")) return;
  Json& selector = (*spec)["selector"];
  if (SelectsNothingInParticular(selector)) {
    selector = OnlyExpression(there);
  } else if (TypedEqual(kLabelSelectorType, selector, OnlyExpression(here))) {
    selector = Json::object();
  }
}

void BudgetFromStored(Json& budget) { TurnSelector(budget, "Exists", "DoesNotExist"); }
void BudgetToStored(Json& budget) { TurnSelector(budget, "DoesNotExist", "Exists"); }

constexpr const char* kZoneLabel = "topology.kubernetes.io/zone";
constexpr const char* kHostLabel = "kubernetes.io/hostname";

// The node and the zone were labels among others before they had fields.
void SliceFromStored(Json& slice) {
  ForEach(slice, "endpoints", [](Json& endpoint) {
    const std::string zone = StringAt(endpoint, {"zone"});
    const std::string node = StringAt(endpoint, {"nodeName"});
    RenameMember(endpoint, "deprecatedTopology", "topology");
    endpoint.erase("zone");
    if (!zone.empty()) MakeObject(endpoint, "topology")[kZoneLabel] = zone;
    if (!node.empty()) SetDefault(MakeObject(endpoint, "topology"), kHostLabel, node);
  });
}

void SliceToStored(Json& slice) {
  ForEach(slice, "endpoints", [](Json& endpoint) {
    const auto topology = endpoint.find("topology");
    if (topology == endpoint.end()) return;
    const std::string zone = StringAt(*topology, {kZoneLabel});
    if (!zone.empty()) endpoint["zone"] = zone;
    Json& labels = endpoint["topology"];
    labels.erase(kZoneLabel);
    if (StringAt(labels, {kHostLabel}) == StringAt(endpoint, {"nodeName"})) {
      labels.erase(kHostLabel);
    }
    if (labels.empty()) {
      endpoint.erase("topology");
    } else {
      RenameMember(endpoint, "topology", "deprecatedTopology");
    }
  });
}

}  // namespace

std::vector<Resource> OlderVersionRows(std::span<const Resource> rows) {
  Resource slices = StoredRow(rows, "EndpointSlice");
  slices.prepare_for_create = [](Json&, absl::Time) {};  // v1 drops the topology there
  slices.prepare_for_update = [](Json&, const Json&) {};
  return {
      OtherVersion(StoredRow(rows, "HorizontalPodAutoscaler"), "io.k8s.api.autoscaling.v2beta2"),
      OtherVersion(StoredRow(rows, "CronJob"), "io.k8s.api.batch.v1beta1"),
      OtherVersion(slices, "io.k8s.api.discovery.v1beta1", SliceFromStored, SliceToStored),
      OtherVersion(StoredRow(rows, "PodDisruptionBudget"), "io.k8s.api.policy.v1beta1",
                   BudgetFromStored, BudgetToStored),
      OtherVersion(StoredRow(rows, "CSIStorageCapacity"), "io.k8s.api.storage.v1beta1"),
  };
}

}  // namespace pintle::model
