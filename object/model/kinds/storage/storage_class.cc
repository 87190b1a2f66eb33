#include <map>
#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/volumes.h"
#include "object/model/kinds/row_parts.h"
#include "object/names.h"

namespace pintle::model {
namespace {

void ValidateAllowedTopologies(const Json& terms, FieldErrors& errors) {
  std::set<std::map<std::string, std::set<Json>>> seen;
  for (size_t i = 0; i < terms.size(); ++i) {
    std::map<std::string, std::set<Json>> expressions;
    for (const Json& each : At(terms[i], {"matchLabelExpressions"})) {
      for (const Json& value : At(each, {"values"}))
        expressions[StringAt(each, {"key"})].insert(value);
    }
    if (At(terms[i], {"matchLabelExpressions"}).empty() || !seen.insert(expressions).second)
      AddDuplicate(errors, Indexed("allowedTopologies", i) + ".matchLabelExpressions", "");
  }
}

void ValidateStorageClass(const Json& object, const Json*, FieldErrors& errors) {
  ValidateProvisionerParameters(At(object, {"parameters"}), errors);
  ValidateAllowedTopologies(At(object, {"allowedTopologies"}), errors);
}

std::vector<Json> StorageClassCells(const Json& object) {
  return {NameWithDefault(object, "storageclass.kubernetes.io/is-default-class"),
          StringAt(object, {"provisioner"}),
          StringAt(object, {"reclaimPolicy"}),
          StringAt(object, {"volumeBindingMode"}),
          At(object, {"allowVolumeExpansion"}) == true,
          ObjectAge(object)};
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

}  // namespace pintle::model
