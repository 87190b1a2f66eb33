// PodTopologyLabels: a pod gets the zone and region of its node, which it can then read through the
// downward API. As upstream, nothing guards the node: its labels may change a moment later anyway.
#include <string>

#include "object/model/document/path.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {
namespace {

Result<Done> CopyNodeTopology(const StoreView& view, const std::string& node, Json& object) {
  static const Resource& nodes = *FindResource("", "v1", "nodes");
  static const JsonProjection& only_labels = *[] {
    auto* projection = new JsonProjection;
    projection->Add("metadata.labels");
    return projection;
  }();
  if (node.empty()) return Done{};
  KUBE_ASSIGN_OR_RETURN(const StoredPair pair, ReadPair(view, StorageKey(nodes, {"", node})));
  if (!pair) return Done{};
  KUBE_ASSIGN_OR_RETURN(const Json stored, DecodeStoredPart(nodes, pair, only_labels));
  for (const char* label : {"topology.kubernetes.io/region", "topology.kubernetes.io/zone"}) {
    if (const Json& value = At(stored, {"metadata", "labels", label}); value.is_string())
      MakeObject(MakeObject(object, "metadata"), "labels")[label] = value;
  }
  return Done{};
}

}  // namespace

Result<Done> LabelPodWithTopology(AdmissionRequest& request, Json& pod) {
  if (!request.is_create()) return Done{};
  return CopyNodeTopology(request.view, StringAt(pod, {"spec", "nodeName"}), pod);
}

Result<Done> LabelBindingWithTopology(AdmissionRequest& request, Json& binding) {
  if (At(binding, {"target", "kind"}) != "Node") return Done{};
  return CopyNodeTopology(request.view, StringAt(binding, {"target", "name"}), binding);
}

}  // namespace pintle::server::kube
