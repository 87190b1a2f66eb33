// StorageObjectInUseProtection and TaintNodesByCondition: marks on new objects that a controller
// takes off: volumes and claims stay while they are used, nodes get no pods before they are ready.
#include <algorithm>

#include "object/model/document/path.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {
namespace {

void AddIfMissing(Json& list, const Json& value) {
  if (!list.is_array()) list = Json::array();
  if (std::find(list.begin(), list.end(), value) == list.end()) list.push_back(value);
}

}  // namespace

Result<Done> ProtectStorage(AdmissionRequest& request, Json& object) {
  const std::string& kind = request.context.info.resource->short_names.front();  // pv, pvc or vac
  if (request.is_create())
    AddIfMissing(object["metadata"]["finalizers"], "kubernetes.io/" + kind + "-protection");
  return Done{};
}

Result<Done> TaintNewNode(AdmissionRequest& request, Json& node) {
  if (request.is_create())
    AddIfMissing(MakeObject(node, "spec")["taints"],
                 {{"key", "node.kubernetes.io/not-ready"}, {"effect", "NoSchedule"}});
  return Done{};
}

}  // namespace pintle::server::kube
