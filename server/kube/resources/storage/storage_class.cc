#include <set>
#include <string>

#include "object/names.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/pod/volumes.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/typed_equal.h"

namespace pintle::server::kube {
namespace {

void ValidateAllowedTopologies(const Json& terms, FieldErrors& errors) {
  std::set<Json> seen;
  for (size_t i = 0; i < terms.size(); ++i) {
    const Json& expressions = At(terms[i], {"matchLabelExpressions"});
    if (expressions.empty() || !seen.insert(expressions).second)
      AddDuplicate(errors, Indexed("allowedTopologies", i) + ".matchLabelExpressions", "");
  }
}

void ValidateStorageClass(const Json& object, const Json* old, FieldErrors& errors) {
  ValidateProvisionerParameters(At(object, {"parameters"}), errors);
  ValidateAllowedTopologies(At(object, {"allowedTopologies"}), errors);
  if (old == nullptr) return;
  for (const char* name : {"parameters", "provisioner", "reclaimPolicy"}) {
    if (TypedEqual("storage.v1.StorageClass", {{name, At(object, {name})}},
                   {{name, At(*old, {name})}}))
      continue;
    AddForbidden(errors, name, "updates to " + std::string(name) + " are forbidden.");
  }
}

std::vector<Json> StorageClassCells(const Json& object, absl::Time now) {
  return {NameWithDefault(object, "storageclass.kubernetes.io/is-default-class"),
          StringAt(object, {"provisioner"}),
          StringAt(object, {"reclaimPolicy"}),
          StringAt(object, {"volumeBindingMode"}),
          At(object, {"allowVolumeExpansion"}) == true,
          ObjectAge(object, now)};
}

}  // namespace

Resource StorageClassRow() {
  Resource row =
      PlainRow("storage.k8s.io", "io.k8s.api.storage.v1", "StorageClass", "storageclasses");
  row.short_names = {"sc"};
  row.namespaced = false;
  row.unobeyed = "Pintle stores StorageClasses; creating volumes requires their provisioner";
  row.answers_deleted = true;
  row.validate = ValidateStorageClass;
  row.columns = {NameColumn(),
                 TextColumn("Provisioner", "Provisioner of the volumes."),
                 TextColumn("ReclaimPolicy", "Reclaim policy for released volumes."),
                 TextColumn("VolumeBindingMode", "When claims are bound and provisioned."),
                 TextColumn("AllowVolumeExpansion", "Whether volumes can be expanded."),
                 AgeColumn()};
  row.row = StorageClassCells;
  return row;
}

}  // namespace pintle::server::kube
