#include "client/controllers/scheduler/matching.h"

#include <algorithm>

#include "client/controllers/framework/taints.h"
#include "object/json_selectors.h"

namespace pintle::client::controllers {
namespace {

bool MatchesNodeTerm(const Json& term, const NodeState& node) {
  const Json& expressions = Array(term, "matchExpressions");
  const Json& fields = Array(term, "matchFields");
  if (expressions.empty() && fields.empty()) return false;
  for (const Json& requirement : expressions) {
    if (!MatchesRequirement(requirement, node.labels())) return false;
  }
  return std::all_of(fields.begin(), fields.end(), [&](const Json& requirement) {
    return MatchesRequirement(requirement, Json{{"metadata.name", Name(*node.object)}});
  });
}

void NarrowByLabels(Json& selector, const Json& keys, const char* op, const Json& labels) {
  for (const Json& key : keys) {
    if (!key.is_string() || !labels.contains(key.get_ref<const std::string&>())) continue;
    // kube-apiserver adds the requirement at creation, and its value stays when the label changes.
    const Json& present = Array(selector, "matchExpressions");
    const bool added = std::any_of(present.begin(), present.end(), [&](const Json& requirement) {
      return At(requirement, "key") == key && Str(requirement, "operator") == op;
    });
    if (added) continue;
    const Json values = Json::array({labels.at(key.get_ref<const std::string&>())});
    selector["matchExpressions"].push_back({{"key", key}, {"operator", op}, {"values", values}});
  }
}

}  // namespace

bool MatchesNodeSelector(const Json& selector, const NodeState& node) {
  const Json& terms = Array(selector, "nodeSelectorTerms");
  return selector.is_null() || std::any_of(terms.begin(), terms.end(), [&](const Json& term) {
           return MatchesNodeTerm(term, node);
         });
}

bool MatchesNodeAffinity(const Json& pod, const NodeState& node) {
  const Json& required =
      At(pod, "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution");
  return MatchesMap(At(pod, "spec.nodeSelector"), node.labels()) &&
         MatchesNodeSelector(required, node);
}

bool ToleratesNode(const Json& pod, const NodeState& node) {
  return std::ranges::all_of(node.taints,
                             [&](const Json& taint) { return ToleratesTaint(pod, taint); });
}

Json PodSelectorOf(const Json& term, const Json& pod) {
  Json selector = At(term, "labelSelector");
  if (!selector.is_object()) return selector;
  const Json& labels = At(pod, "metadata.labels");
  NarrowByLabels(selector, Array(term, "matchLabelKeys"), "In", labels);
  NarrowByLabels(selector, Array(term, "mismatchLabelKeys"), "NotIn", labels);
  return selector;
}

}  // namespace pintle::client::controllers
