#include <algorithm>
#include <set>
#include <string>

#include "object/names.h"
#include "object/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/pod/volumes.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/typed_equal.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

void SetStorageClassDefaults(Json& object) {
  SetDefault(object, "reclaimPolicy", "Delete");
  SetDefault(object, "volumeBindingMode", "Immediate");
}

void ValidateAllowedTopologies(const Json& terms, FieldErrors& errors) {
  for (size_t i = 0; i < terms.size(); ++i) {
    const Json& expressions = At(terms[i], {"matchLabelExpressions"});
    for (size_t k = 0; k < expressions.size(); ++k) {
      const std::string at = Indexed(Indexed("allowedTopologies", i) + ".matchLabelExpressions", k);
      const Json& values = At(expressions[k], {"values"});
      if (values.empty()) AddRequired(errors, at + ".values");
      std::set<Json> seen;
      for (size_t v = 0; v < values.size(); ++v) {
        if (!seen.insert(values[v]).second) {
          AddDuplicate(errors, Indexed(at + ".values", v), values[v]);
        }
      }
      const std::string key = StringAt(expressions[k], {"key"});
      AddComplaints(errors, at + ".key", key, CheckQualifiedName(key));
    }
  }
}

void ValidateStorageClass(const Json& object, const Json* old, FieldErrors& errors) {
  ValidateProvisioner(StringAt(object, {"provisioner"}), "provisioner", errors);
  ValidateProvisionerParameters(At(object, {"parameters"}), errors);
  const auto check = [&](const char* name, std::initializer_list<std::string_view> allowed) {
    const std::string value = StringAt(object, {name});
    if (std::find(allowed.begin(), allowed.end(), value) != allowed.end()) return;
    AddNotSupported(errors, name, value, allowed);
  };
  check("reclaimPolicy", {"Delete", "Retain"});
  check("volumeBindingMode", {"Immediate", "WaitForFirstConsumer"});
  ValidateAllowedTopologies(At(object, {"allowedTopologies"}), errors);
  if (old == nullptr) return;
  for (const char* name : {"parameters", "provisioner", "reclaimPolicy"}) {
    if (TypedEqual("storage.v1.StorageClass", {{name, At(object, {name})}},
                   {{name, At(*old, {name})}}))
      continue;
    AddForbidden(errors, name, "updates to " + std::string(name) + " are forbidden.");
  }
  ValidateImmutable(At(object, {"volumeBindingMode"}), At(*old, {"volumeBindingMode"}),
                    "volumeBindingMode", errors);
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
  row.set_defaults = SetStorageClassDefaults;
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
