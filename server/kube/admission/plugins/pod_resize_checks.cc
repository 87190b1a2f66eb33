// NodeDeclaredFeatureValidator and PodResizeValidator: a resize is rejected at once if the pod's
// node could never carry it out.
#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/amounts.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {
namespace {

bool ResizesBoundPod(const AdmissionRequest& request, const Json& pod) {
  return !StringAt(pod, {"spec", "nodeName"}).empty() &&
         At(pod, {"metadata", "generation"}) != At(*request.old, {"metadata", "generation"});
}

Result<Json> ReadNodeOf(const AdmissionRequest& request, const Json& pod) {
  const std::string name = StringAt(pod, {"spec", "nodeName"});
  KUBE_ASSIGN_OR_RETURN(std::optional<Stored> node,
                        ReadObject(request.view, *FindResource("", "v1", "nodes"), {"", name}));
  if (!node) return RefusedByAdmission(request, pod, StrCat("node ", Quoted(name), " not found"));
  return std::move(node->object);
}

// Sorted. Validation has seen to it that both have the same containers.
std::vector<std::string> FeaturesForResize(const Json& spec, const Json& old) {
  std::vector<std::string> features;
  if (At(spec, {"resources"}) != At(old, {"resources"}))
    features.emplace_back("InPlacePodLevelResourcesVerticalScaling");
  const Json& before = At(old, {"initContainers"});
  const Json& after = At(spec, {"initContainers"});
  const auto needs_nothing = [](const Json& was, const Json& is) {
    return At(was, {"restartPolicy"}) == "Always" ||
           At(was, {"resources"}) == At(is, {"resources"});
  };
  if (!std::equal(before.begin(), before.end(), after.begin(), after.end(), needs_nothing))
    features.emplace_back("InPlacePodVerticalScalingInitContainers");
  return features;
}

StatusError WithCause(StatusError error, const char* reason) {
  error.details["causes"].push_back({{"reason", reason}});
  return error;
}

}  // namespace

Result<Done> CheckDeclaredFeatures(AdmissionRequest& request, const Json& pod) {
  if (!ResizesBoundPod(request, pod)) return Done{};
  std::vector<std::string> missing =
      FeaturesForResize(At(pod, {"spec"}), At(*request.old, {"spec"}));
  if (missing.empty()) return Done{};
  KUBE_ASSIGN_OR_RETURN(const Json node, ReadNodeOf(request, pod));
  for (const Json& declared : At(node, {"status", "declaredFeatures"}))
    std::erase(missing, declared.get<std::string>());
  if (missing.empty()) return Done{};
  return RefusedByAdmission(
      request, pod,
      StrCat("pod update requires features ", Join(missing, ", "),
             " which are not available on node ", Quoted(StringAt(pod, {"spec", "nodeName"}))));
}

Result<Done> CheckResizeFits(AdmissionRequest& request, const Json& pod) {
  if (!ResizesBoundPod(request, pod)) return Done{};
  KUBE_ASSIGN_OR_RETURN(const Json node, ReadNodeOf(request, pod));
  if (const Json& os = At(node, {"metadata", "labels", "kubernetes.io/os"});
      os.is_string() && os != "linux") {
    const std::string why =
        StrCat("pod resize is only supported on linux nodes, node ",
               Quoted(StringAt(pod, {"spec", "nodeName"})), " is ", Quoted(os.get<std::string>()));
    return WithCause(RefusedByAdmission(request, pod, why), "UnsupportedPlatform");
  }
  Amounts requested = PodAmountsWithOverhead(At(pod, {"spec"}), "requests");
  Amounts allocatable = ReadAmounts(At(node, {"status", "allocatable"}));
  std::vector<std::string> exceeded;
  for (const auto& [name, scale] : {std::pair("cpu", 1000), std::pair("memory", 1)}) {
    const auto units = [&, factor = scale](const Quantity& amount) {
      return std::llround(amount.AsDouble() * factor);
    };
    if (allocatable[name] < requested[name])
      exceeded.push_back(StrCat(name, ", requested: ", static_cast<int64_t>(units(requested[name])),
                                ", allocatable: ", static_cast<int64_t>(units(allocatable[name]))));
  }
  if (exceeded.empty()) return Done{};
  const std::string why = "node didn't have enough allocatable resources: " + Join(exceeded, "; ");
  return WithCause(RefusedByAdmission(request, pod, why), "NodeCapacity");
}

}  // namespace pintle::server::kube
