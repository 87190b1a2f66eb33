// DefaultTolerationSeconds: a pod stays five minutes on a node that has failed.
#include <algorithm>
#include <utility>

#include "object/model/document/path.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {

Result<Done> AddDefaultTolerations(AdmissionRequest& request, Json& pod) {
  Json& tolerations = MakeObject(pod, "spec")["tolerations"];
  const AdmissionConfig& config = request.context.admission->config();
  for (const auto& [taint, seconds] :
       {std::pair("node.kubernetes.io/not-ready", config.not_ready_toleration_seconds),
        std::pair("node.kubernetes.io/unreachable", config.unreachable_toleration_seconds)}) {
    const auto covers = [taint = taint](const Json& toleration) {
      const std::string key = StringAt(toleration, {"key"});
      const std::string effect = StringAt(toleration, {"effect"});
      return (key == taint || key.empty()) && (effect == "NoExecute" || effect.empty());
    };
    if (std::any_of(tolerations.begin(), tolerations.end(), covers)) continue;
    tolerations.push_back({{"key", taint},
                           {"operator", "Exists"},
                           {"effect", "NoExecute"},
                           {"tolerationSeconds", seconds}});
  }
  return Done{};
}

}  // namespace pintle::server::kube
