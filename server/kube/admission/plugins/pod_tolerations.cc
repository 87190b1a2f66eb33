// PodTolerationRestriction and ExtendedResourceToleration: which taints a pod tolerates.
#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "object/model/codec/decode.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/path.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/text.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {
namespace {

// Whether `wide` tolerates every taint that `narrow` does, for at least as long.
bool CoversToleration(const Json& wide, const Json& narrow) {
  if (wide == narrow) return true;
  const std::string key = StringAt(wide, {"key"}), effect = StringAt(wide, {"effect"});
  const bool any_value = StringAt(wide, {"operator"}) == "Exists";
  if (key != StringAt(narrow, {"key"}) && !(key.empty() && any_value)) return false;
  if (!effect.empty() && effect != StringAt(narrow, {"effect"})) return false;
  if (effect == "NoExecute" && IntAt(narrow, {"tolerationSeconds"}, INT64_MAX) >
                                   IntAt(wide, {"tolerationSeconds"}, INT64_MAX))
    return false;
  return any_value || (StringAt(narrow, {"operator"}) == "Equal" &&
                       StringAt(wide, {"value"}) == StringAt(narrow, {"value"}));
}

bool AnyCovers(const Json::const_iterator& first, const Json::const_iterator& last,
               const Json& toleration) {
  return std::any_of(first, last,
                     [&](const Json& each) { return CoversToleration(each, toleration); });
}

Json WithoutRedundant(const Json& all) {
  Json kept = Json::array();
  for (auto it = all.begin(); it != all.end(); ++it) {
    const bool is_covered_later = std::any_of(it + 1, all.end(), [&](const Json& each) {
      return each != *it && CoversToleration(each, *it);
    });
    if (!is_covered_later && !AnyCovers(kept.cbegin(), kept.cend(), *it)) kept.push_back(*it);
  }
  return kept;
}

// Null: the namespace has no such annotation.
Result<Json> AnnotatedTolerations(AdmissionRequest& request, std::string_view name) {
  static const Definition& type = *BuiltInSchema().Find("io.k8s.api.core.v1.Toleration");
  KUBE_RETURN_IF_ERROR(DecodeNamespace(request));
  const std::string key = StrCat("scheduler.alpha.kubernetes.io/", name);
  const Json& text = At(request.namespace_object, {"metadata", "annotations", key});
  if (text.is_null()) return Json();
  Json list = text == "" ? Json::array() : ParseBoundedJson(StringAt(text, {}));
  if (list.is_array() && std::all_of(list.begin(), list.end(), [](Json& each) {
        return DecodeObject(type, each, nullptr).ok();
      }))
    return list;
  return InternalError(StrCat("the namespace's annotation ", key, " is no list of tolerations"));
}

bool IsExtendedResourceName(std::string_view name) {
  return Contains(name, "/") && !Contains(name, "kubernetes.io/") && !name.starts_with("requests.");
}

}  // namespace

Result<Done> AddNamespaceTolerations(AdmissionRequest& request, Json& pod) {
  Json added;
  if (request.is_create()) {
    KUBE_ASSIGN_OR_RETURN(added, AnnotatedTolerations(request, "defaultTolerations"));
    if (added.is_null()) added = request.context.admission->config().default_tolerations;
  }
  if (QosClass(At(pod, {"spec"})) != "BestEffort")
    added.push_back({{"key", "node.kubernetes.io/memory-pressure"},
                     {"operator", "Exists"},
                     {"effect", "NoSchedule"}});
  if (!added.empty()) {
    Json& tolerations = MakeObject(pod, "spec")["tolerations"];
    for (Json& each : added) tolerations.push_back(std::move(each));
    constexpr size_t kMaxCompared = 1000;  // the comparison is quadratic
    if (tolerations.size() <= kMaxCompared) tolerations = WithoutRedundant(tolerations);
  }
  return CheckNamespaceTolerations(request, pod);
}

Result<Done> CheckNamespaceTolerations(AdmissionRequest& request, const Json& pod) {
  KUBE_ASSIGN_OR_RETURN(const Json own, AnnotatedTolerations(request, "tolerationsWhitelist"));
  const Json& allowed =
      own.is_null() ? request.context.admission->config().allowed_tolerations : own;
  for (const Json& toleration : At(pod, {"spec", "tolerations"})) {
    if (allowed.empty() || AnyCovers(allowed.begin(), allowed.end(), toleration)) continue;
    return StatusError{
        .message = StrCat("pod tolerations (possibly merged with namespace default tolerations) "
                          "conflict with its ",
                          own.is_null() ? "cluster" : "namespace", " whitelist")};
  }
  return Done{};
}

Result<Done> TolerateExtendedResources(AdmissionRequest& /*request*/, Json& pod) {
  std::set<std::string> names;
  for (const char* list : {"initContainers", "containers"}) {
    for (const Json& container : At(pod, {"spec", list})) {
      for (const auto& [name, amount] : At(container, {"resources", "requests"}).items()) {
        if (IsExtendedResourceName(name)) names.insert(name);
      }
    }
  }
  if (names.empty()) return Done{};
  Json& tolerations = pod["spec"]["tolerations"];
  for (const Json& each : tolerations) {
    if (At(each, {"operator"}) == "Exists" && At(each, {"effect"}) == "NoSchedule")
      names.erase(StringAt(each, {"key"}));
  }
  for (const std::string& name : names)
    tolerations.push_back({{"key", name}, {"operator", "Exists"}, {"effect", "NoSchedule"}});
  return Done{};
}

}  // namespace pintle::server::kube
