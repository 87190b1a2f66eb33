// DefaultStorageClass and DefaultIngressClass: the class of claims and ingresses that name none.
#include "object/model/document/path.h"
#include "server/kube/admission/steps.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

// An empty name is a choice, too: no class.
Result<Done> SetDefaultClass(AdmissionRequest& request, Json& object, const Resource& classes,
                             std::string_view annotation, const char* field) {
  if (!request.is_create() || !At(object, {"spec", field}).is_null()) return Done{};
  KUBE_ASSIGN_OR_RETURN(const Json found, FindDefaultClass(request, classes, annotation));
  if (!found.is_null()) object["spec"][field] = Name(found);
  return Done{};
}

}  // namespace

Result<Done> SetStorageClass(AdmissionRequest& request, Json& claim) {
  static const Resource* const classes = FindResource("storage.k8s.io", "v1", "storageclasses");
  const char* old_way = "volume.beta.kubernetes.io/storage-class";
  if (!At(claim, {"metadata", "annotations", old_way}).is_null()) return Done{};
  return SetDefaultClass(request, claim, *classes, "storageclass.kubernetes.io/is-default-class",
                         "storageClassName");
}

Result<Done> SetIngressClass(AdmissionRequest& request, Json& ingress) {
  static const Resource* const classes = FindResource("networking.k8s.io", "v1", "ingressclasses");
  const char* old_way = "kubernetes.io/ingress.class";
  if (!At(ingress, {"metadata", "annotations", old_way}).is_null()) return Done{};
  return SetDefaultClass(request, ingress, *classes, "ingressclass.kubernetes.io/is-default-class",
                         "ingressClassName");
}

}  // namespace pintle::server::kube
