// DefaultTolerationSeconds: a pod stays five minutes on a node that has failed.
#include <algorithm>

#include "object/path.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {

Result<Done> AddDefaultTolerations(AdmissionRequest& /*request*/, Json& pod) {
  Json& tolerations = MakeObject(pod, "spec")["tolerations"];
  for (const char* taint : {"node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"}) {
    const auto covers = [taint](const Json& toleration) {
      const std::string key = StringAt(toleration, {"key"});
      const std::string effect = StringAt(toleration, {"effect"});
      return (key == taint || key.empty()) && (effect == "NoExecute" || effect.empty());
    };
    if (std::any_of(tolerations.begin(), tolerations.end(), covers)) continue;
    tolerations.push_back({{"key", taint},
                           {"operator", "Exists"},
                           {"effect", "NoExecute"},
                           {"tolerationSeconds", 300}});
  }
  return Done{};
}

}  // namespace pintle::server::kube
