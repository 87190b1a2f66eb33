// matchLabelKeys and mismatchLabelKeys: the pod's own labels are added to its selectors when it is
// created. kube-scheduler reads only the selectors.
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_spec.h"

namespace pintle::model {
namespace {

// A key of a few bytes becomes a whole expression.
constexpr size_t kMaxLabelKeys = 1000;

// Pod affinity terms and topology spread constraints. `Spec` is Json or const Json.
template <typename Spec, typename Visit>
void ForEachSelectingTerm(Spec& spec, Visit visit) {
  const auto each_of = [](Spec& parent, const char* list, auto use) {
    if (!At(parent, {list}).is_array()) return;
    for (Spec& item : parent[list]) use(item);
  };
  each_of(spec, "topologySpreadConstraints", visit);
  for (const char* kind : {"podAffinity", "podAntiAffinity"}) {
    if (At(spec, {"affinity", kind}).is_null()) continue;
    Spec& affinity = spec["affinity"][kind];
    each_of(affinity, "requiredDuringSchedulingIgnoredDuringExecution", visit);
    each_of(affinity, "preferredDuringSchedulingIgnoredDuringExecution", [&](Spec& weighted) {
      if (weighted.contains("podAffinityTerm")) visit(weighted["podAffinityTerm"]);
    });
  }
}

size_t CountLabelKeys(const Json& spec) {
  size_t count = 0;
  ForEachSelectingTerm(spec, [&](const Json& term) {
    count += At(term, {"matchLabelKeys"}).size() + At(term, {"mismatchLabelKeys"}).size();
  });
  return count;
}

void MergeIntoSelector(const Json& labels, Json& term) {
  if (!At(term, {"labelSelector"}).is_object() ||
      (!term.contains("matchLabelKeys") && !term.contains("mismatchLabelKeys")))
    return;
  for (const auto& [list, op] :
       {std::pair("matchLabelKeys", "In"), std::pair("mismatchLabelKeys", "NotIn")}) {
    for (const Json& key : At(term, {list})) {
      const Json& value = At(labels, {key.get_ref<const std::string&>()});
      if (!value.is_string() || value.get_ref<const std::string&>().size() > 63)
        continue;  // invalid
      Json expression = {{"key", key}, {"operator", op}, {"values", Json::array({value})}};
      term["labelSelector"]["matchExpressions"].push_back(std::move(expression));
    }
  }
}

}  // namespace

void MergeLabelKeys(Json& pod) {
  Json& spec = pod["spec"];
  if (CountLabelKeys(spec) > kMaxLabelKeys) return;
  const Json& labels = At(pod, {"metadata", "labels"});
  ForEachSelectingTerm(spec, [&](Json& term) { MergeIntoSelector(labels, term); });
}

void ValidateLabelKeyCount(const Json& spec, FieldErrors& errors) {
  if (const size_t count = CountLabelKeys(spec); count > kMaxLabelKeys)
    AddTooMany(errors, "spec.*.matchLabelKeys", count, kMaxLabelKeys);
}

}  // namespace pintle::model
