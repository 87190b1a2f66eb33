// Priority and RuntimeClass: what a pod gets from the classes that it names.
// Source: kube-apiserver, plugin/pkg/admission/priority and plugin/pkg/admission/runtimeclass.
#include <algorithm>
#include <string>
#include <utility>

#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/typed_equal.h"
#include "object/text.h"
#include "server/kube/admission/steps.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

const Resource& PriorityClasses() {
  static const Resource* const row = FindResource("scheduling.k8s.io", "v1", "priorityclasses");
  return *row;
}

// The class of pods that name none; null: there is none. Of several the lowest counts.
Result<Json> FindGlobalDefault(AdmissionRequest& request) {
  const Resource& classes = PriorityClasses();
  KUBE_ASSIGN_OR_RETURN(
      std::vector<Stored> candidates,
      ReadWithWord(request.view, classes, CollectionRange(classes, ""), R"(globalDefault":true)"));
  std::erase_if(candidates,
                [](const Stored& each) { return At(each.object, {"globalDefault"}) != true; });
  const auto lowest =
      std::min_element(candidates.begin(), candidates.end(), [](const Stored& a, const Stored& b) {
        return IntAt(a.object, {"value"}) < IntAt(b.object, {"value"});
      });
  if (lowest == candidates.end()) return Json();
  request.plan.txn.guards.push_back(
      {StorageKey(classes, {"", Name(lowest->object)}), lowest->mod_revision});
  return std::move(lowest->object);
}

void KeepField(Json& spec, const Json& old_spec, const char* name) {
  const Json& before = At(old_spec, {name});
  if (!before.is_null()) SetDefault(spec, name, before);
}

StatusError SetByHand(const AdmissionRequest& request, const Json& pod, std::string_view what,
                      std::string_view given, std::string_view computed) {
  return RefusedByAdmission(
      request, pod,
      StrCat("the ", what, " (", given,
             ") must not be provided in pod spec; priority admission controller computed ",
             computed, " from the given PriorityClass name"));
}

Result<Json> FindRuntimeClass(AdmissionRequest& request, const Json& pod) {
  static const Resource* const row = FindResource("node.k8s.io", "v1", "runtimeclasses");
  const std::string name = StringAt(pod, {"spec", "runtimeClassName"});
  if (name.empty()) return Json();
  KUBE_ASSIGN_OR_RETURN(Json found, ReadGuarded(request, *row, {"", name}));
  if (found.is_null())
    return RefusedByAdmission(request, pod,
                              StrCat("pod rejected: RuntimeClass ", Quoted(name), " not found"));
  return found;
}

Result<Done> MergeNodeSelector(const AdmissionRequest& request, const Json& wanted, Json& pod) {
  if (wanted.empty()) return Done{};
  Json& selector = MakeObject(pod["spec"], "nodeSelector");
  for (const auto& [key, value] : wanted.items()) {
    if (SetDefault(selector, key.c_str(), value) || selector[key] == value) continue;
    return RefusedByAdmission(
        request, pod,
        StrCat("conflict: runtimeClass.scheduling.nodeSelector[", key,
               "] = ", value.get_ref<const std::string&>(), "; pod.spec.nodeSelector[", key,
               "] = ", selector[key].get_ref<const std::string&>()));
  }
  return Done{};
}

}  // namespace

Result<Done> SetPodPriority(AdmissionRequest& request, Json& pod) {
  Json& spec = pod["spec"];
  if (!request.is_create()) {
    for (const char* name : {"priority", "preemptionPolicy"})
      KeepField(spec, At(*request.old, {"spec"}), name);
    return Done{};
  }
  const std::string name = StringAt(spec, {"priorityClassName"});
  Json found;
  if (name.empty()) {
    KUBE_ASSIGN_OR_RETURN(found, FindGlobalDefault(request));
    if (!found.is_null()) spec["priorityClassName"] = Name(found);
  } else {
    KUBE_ASSIGN_OR_RETURN(found, ReadGuarded(request, PriorityClasses(), {"", name}));
    if (found.is_null())
      return RefusedByAdmission(request, pod,
                                StrCat("no PriorityClass with name ", name, " was found"));
  }
  const int64_t priority = IntAt(found, {"value"});
  if (!SetDefault(spec, "priority", priority) && spec["priority"] != priority)
    return SetByHand(request, pod, "integer value of priority", Dump(spec["priority"]),
                     StrCat(priority));
  std::string policy = StringAt(found, {"preemptionPolicy"});
  if (policy.empty()) policy = "PreemptLowerPriority";
  if (!SetDefault(spec, "preemptionPolicy", policy) && spec["preemptionPolicy"] != policy)
    return SetByHand(request, pod, "string value of PreemptionPolicy",
                     StringAt(spec, {"preemptionPolicy"}), policy);
  return Done{};
}

Result<Done> CheckDefaultPriority(AdmissionRequest& request, const Json& priority_class) {
  if (At(priority_class, {"globalDefault"}) != true) return Done{};
  KUBE_ASSIGN_OR_RETURN(const Json there, FindGlobalDefault(request));
  if (there.is_null() || Name(there) == Name(priority_class)) return Done{};
  return RefusedByAdmission(request, priority_class,
                            StrCat("PriorityClass ", Name(there),
                                   " is already marked as default. Only one default can exist"));
}

Result<Done> SetRuntime(AdmissionRequest& request, Json& pod) {
  if (!request.is_create()) return Done{};
  KUBE_ASSIGN_OR_RETURN(const Json found, FindRuntimeClass(request, pod));
  const Json& overhead = At(found, {"overhead", "podFixed"});
  if (!overhead.is_null()) SetDefault(pod["spec"], "overhead", overhead);
  KUBE_RETURN_IF_ERROR(MergeNodeSelector(request, At(found, {"scheduling", "nodeSelector"}), pod));
  const Json& tolerations = At(found, {"scheduling", "tolerations"});
  if (tolerations.empty()) return Done{};
  Json& all = pod["spec"]["tolerations"];
  if (!all.is_array()) all = Json::array();
  for (const Json& each : tolerations) {
    if (std::find(all.begin(), all.end(), each) == all.end()) all.push_back(each);
  }
  return Done{};
}

Result<Done> CheckRuntime(AdmissionRequest& request, const Json& pod) {
  if (!request.is_create()) return Done{};
  KUBE_ASSIGN_OR_RETURN(const Json found, FindRuntimeClass(request, pod));
  const Json& defined = At(found, {"overhead", "podFixed"});
  const Json& overhead = At(pod, {"spec", "overhead"});
  if (defined.is_null() && !overhead.is_null())
    return RefusedByAdmission(
        request, pod,
        "pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead");
  if (!SemanticEqual(defined, overhead))
    return RefusedByAdmission(
        request, pod, "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead");
  return Done{};
}

}  // namespace pintle::server::kube
