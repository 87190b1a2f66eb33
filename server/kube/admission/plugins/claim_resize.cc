// PersistentVolumeClaimResize: a claim grows only if it is bound and its class allows expansion.
#include "object/model/document/path.h"
#include "object/model/kinds/pod/volumes.h"
#include "object/quantity.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {
namespace {

Quantity RequestedSize(const Json& claim) {
  return Quantity::Parse(StringAt(claim, {"spec", "resources", "requests", "storage"}))
      .value_or(Quantity());
}

}  // namespace

Result<Done> CheckClaimResize(AdmissionRequest& request, const Json& claim) {
  static const Resource* const classes = FindResource("storage.k8s.io", "v1", "storageclasses");
  if (request.old == nullptr || !(RequestedSize(*request.old) < RequestedSize(claim)))
    return Done{};
  if (StringAt(*request.old, {"status", "phase"}) != "Bound")
    return RefusedByAdmission(request, claim,
                              "Only bound persistent volume claims can be expanded");
  if (const std::string name = StorageClassOf(claim);
      !name.empty() && name == StorageClassOf(*request.old)) {
    KUBE_ASSIGN_OR_RETURN(const Json found, ReadGuarded(request, *classes, {"", name}));
    if (At(found, {"allowVolumeExpansion"}) == true) return Done{};
  }
  return RefusedByAdmission(request, claim,
                            "only dynamically provisioned pvc can be resized and the storageclass "
                            "that provisions the pvc must support resize");
}

}  // namespace pintle::server::kube
