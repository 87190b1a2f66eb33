// PodNodeSelector and LimitPodHardAntiAffinityTopology: which nodes a pod may ask for.
#include <map>
#include <string>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {
namespace {

// "a=b,c=d"
Result<Json> LabelsOfText(std::string_view text) {
  Json labels = Json::object();
  if (text.empty()) return labels;
  for (const std::string_view pair : Split(text, ',')) {
    const std::vector<std::string_view> parts = Split(pair, '=');
    if (parts.size() != 2) return InternalError(StrCat("invalid selector: ", pair));
    labels[std::string(Trim(parts[0]))] = Trim(parts[1]);
  }
  return labels;
}

Result<Json> ConfiguredSelector(const AdmissionRequest& request, const std::string& name) {
  const std::map<std::string, std::string>& all =
      request.context.admission->config().node_selectors;
  const auto found = all.find(name);
  return LabelsOfText(found == all.end() ? "" : found->second);
}

// Fails if the pod's selector contradicts it.
Result<Json> NamespaceSelector(AdmissionRequest& request, const Json& pod) {
  KUBE_RETURN_IF_ERROR(DecodeNamespace(request));
  const Json& own = At(request.namespace_object,
                       {"metadata", "annotations", "scheduler.alpha.kubernetes.io/node-selector"});
  KUBE_ASSIGN_OR_RETURN(
      Json selector, own.is_string() ? LabelsOfText(StringAt(own, {}))
                                     : ConfiguredSelector(request, "clusterDefaultNodeSelector"));
  for (const auto& [key, value] : At(pod, {"spec", "nodeSelector"}).items()) {
    if (selector.contains(key) && selector[key] != value)
      return RefusedByAdmission(
          request, pod, "pod node label selector conflicts with its namespace node label selector");
  }
  return selector;
}

}  // namespace

Result<Done> AddNamespaceNodeSelector(AdmissionRequest& request, Json& pod) {
  if (!request.is_create()) return Done{};
  KUBE_ASSIGN_OR_RETURN(const Json selector, NamespaceSelector(request, pod));
  if (!selector.empty()) MakeObject(MakeObject(pod, "spec"), "nodeSelector").update(selector);
  return CheckNamespaceNodeSelector(request, pod);
}

Result<Done> CheckNamespaceNodeSelector(AdmissionRequest& request, const Json& pod) {
  if (!request.is_create()) return Done{};
  KUBE_RETURN_IF_ERROR(NamespaceSelector(request, pod));
  KUBE_ASSIGN_OR_RETURN(const Json allowed,
                        ConfiguredSelector(request, request.context.info.name_space));
  for (const auto& [key, value] : At(pod, {"spec", "nodeSelector"}).items()) {
    if (!allowed.empty() && At(allowed, {key}) != value)
      return RefusedByAdmission(
          request, pod, "pod node label selector labels conflict with its namespace whitelist");
  }
  return Done{};
}

Result<Done> CheckAntiAffinityTopology(AdmissionRequest& request, const Json& pod) {
  for (const Json& term : At(pod, {"spec", "affinity", "podAntiAffinity",
                                   "requiredDuringSchedulingIgnoredDuringExecution"})) {
    if (const std::string key = StringAt(term, {"topologyKey"}); key != "kubernetes.io/hostname")
      return RefusedByAdmission(
          request, pod,
          StrCat("affinity.PodAntiAffinity.RequiredDuringScheduling has TopologyKey ", key,
                 " but only key kubernetes.io/hostname is allowed"));
  }
  return Done{};
}

}  // namespace pintle::server::kube
