#include <algorithm>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/pod/volumes.h"
#include "object/model/kinds/resource_names.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/rule_walker.h"
#include "object/model/kinds/storage/persistent_volume.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"
#include "object/model/kinds/warnings.h"
#include "object/names.h"
#include "object/quantity.h"
#include "object/text.h"

namespace pintle::model {
namespace {

void ValidateStorageSize(const Json& spec, const std::string& field, FieldErrors& errors) {
  const std::string at = Keyed(field + ".resources", "storage");
  const Json& size = At(spec, {"resources", "requests", "storage"});
  if (size.is_null()) return AddRequired(errors, at);
  ValidatePositiveQuantity(size, at, errors);
}

// What the new volume is filled from.
void ValidateDataSource(const Json& source, const std::string& field, FieldErrors& errors) {
  if (source.is_null()) return;
  for (const char* part : {"name", "kind"}) {
    if (StringAt(source, {part}).empty()) AddRequired(errors, field + "." + part);
  }
  const std::string group = StringAt(source, {"apiGroup"});
  const std::string kind = StringAt(source, {"kind"});
  if (!group.empty()) {
    AddComplaints(errors, field + ".apiGroup", group, CheckDns1123Subdomain(group));
  } else if (kind != "PersistentVolumeClaim") {
    AddInvalid(errors, field, kind,
               "must be 'PersistentVolumeClaim' when referencing the default apiGroup");
  }
}

bool IsClaimOrSnapshot(const Json& source) {
  const std::string group = StringAt(source, {"apiGroup"});
  const std::string kind = StringAt(source, {"kind"});
  return (kind == "PersistentVolumeClaim" && group.empty()) ||
         (kind == "VolumeSnapshot" && group == "snapshot.storage.k8s.io");
}

// The data source has two names, an old one for claims and snapshots only, and a new one.
void SettleDataSource(Json& spec) {
  const Json old_way = At(spec, {"dataSource"});
  const Json new_way = At(spec, {"dataSourceRef"});
  if (new_way.is_null() && !old_way.is_null()) {
    if (IsClaimOrSnapshot(old_way)) {
      spec["dataSourceRef"] = old_way;
    } else {
      spec.erase("dataSource");
    }
  } else if (old_way.is_null() && !new_way.is_null() && StringAt(new_way, {"namespace"}).empty()) {
    spec["dataSource"] = new_way;
    spec["dataSource"].erase("namespace");
  }
}

// A writer that knows only one of the two names does not remove the other.
void SettleDataSourceUpdate(Json& claim, const Json& old) {
  Json& spec = claim["spec"];
  // Sources in other namespaces are behind a feature gate that is off.
  if (!StringAt(spec, {"dataSourceRef", "namespace"}).empty() &&
      At(old, {"spec", "dataSourceRef"}).is_null())
    spec.erase("dataSourceRef");
  if (At(old, {"spec", "dataSource"}).is_null()) return SettleDataSource(spec);
  if (At(old, {"spec", "dataSourceRef"}).is_null()) return;
  if (Json old_way = At(spec, {"dataSource"}); !old_way.is_null())
    SetDefault(spec, "dataSourceRef", std::move(old_way));
  SettleDataSource(spec);
}

// A claim is what was asked for: afterwards it may be bound, and grow.
void ValidateClaimUpdate(const Json& object, const Json& old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  Json allowed = At(old, {"spec"});
  const auto take = [&](const char* name) { allowed[name] = At(spec, {name}); };
  if (StringAt(allowed, {"volumeName"}).empty()) take("volumeName");
  // The class may be set once, or move from the annotation to the field.
  const Json& annotated = At(object, {"metadata", "annotations", kBetaStorageClass});
  const Json& was_annotated = At(old, {"metadata", "annotations", kBetaStorageClass});
  const bool gets_class =
      At(allowed, {"storageClassName"}).is_null() &&
      (was_annotated.is_null() || was_annotated == At(spec, {"storageClassName"}));
  if (gets_class) take("storageClassName");
  if (!gets_class || !annotated.is_null())
    ValidateImmutable(StringAt(annotated, {}), was_annotated,
                      StrCat("metadata.annotations.", kBetaStorageClass), errors);
  const Json& attributes = At(spec, {"volumeAttributesClassName"});
  if (StringAt(attributes, {}).empty() &&
      attributes != At(allowed, {"volumeAttributesClassName"}) &&
      !At(old, {"status", "currentVolumeAttributesClassName"}).is_null())
    AddForbidden(errors, "spec.volumeAttributesClassName",
                 StrCat("update to ", attributes.is_null() ? "nil" : "empty string",
                        " is forbidden when status.currentVolumeAttributesClassName is not nil"));
  if (StringAt(object, {"status", "phase"}) == "Bound") {
    allowed["resources"]["requests"]["storage"] = At(spec, {"resources", "requests", "storage"});
    take("volumeAttributesClassName");
  }
  if (!TypedEqual("core.v1.PersistentVolumeClaimSpec", spec, allowed)) {
    AddForbidden(errors, "spec",
                 "spec is immutable after creation except resources.requests and "
                 "volumeAttributesClassName for bound claims");
  }
  const auto size_at = [](const Json& from, std::initializer_list<std::string_view> path) {
    return Quantity::Parse(StringAt(from, path)).value_or(Quantity());
  };
  const Quantity size = size_at(spec, {"resources", "requests", "storage"});
  const Quantity capacity = size_at(old, {"status", "capacity", "storage"});
  if (size < size_at(old, {"spec", "resources", "requests", "storage"}) && !(capacity < size)) {
    AddForbidden(errors, "spec.resources.requests.storage",
                 "field can not be less than status.capacity");
  }
  ValidateImmutable(At(spec, {"volumeMode"}), At(old, {"spec", "volumeMode"}), "volumeMode",
                    errors);
}

void ValidateClaimResourceKeys(const Json& status, FieldErrors& errors) {
  for (const std::string map : {"allocatedResources", "allocatedResourceStatuses"}) {
    for (const auto& [name, value] : At(status, {map}).items()) {
      const size_t before = errors.size();
      AddComplaints(errors, "status." + map, name, CheckQualifiedName(name));
      if (name != "storage" && IsNativeResource(name))
        AddNotSupported(errors, "status." + map, name, {"storage"});
      if (errors.size() == before && map == "allocatedResources")
        ValidateResourceAmount("storage", value, Keyed("status." + map, name), errors,
                               /*in_pod=*/false);
    }
  }
  static const std::vector<std::string> kSteps = {
      "ControllerResizeInProgress", "ControllerResizeInfeasible", "NodeResizeInProgress",
      "NodeResizeInfeasible", "NodeResizePending"};
  for (const auto& [name, step] : At(status, {"allocatedResourceStatuses"}).items()) {
    if (std::ranges::count(kSteps, StringAt(step, {})) == 0)
      AddNotSupported(errors, "status.allocatedResourceStatuses", name, kSteps);
  }
}

void ValidatePersistentVolumeClaim(const Json& object, const Json* old, FieldErrors& errors) {
  ValidateClaimSpec(At(object, {"spec"}), "spec", errors);
  ValidateClaimResourceKeys(At(object, {"status"}), errors);
  if (old != nullptr) ValidateClaimUpdate(object, *old, errors);
}

std::vector<Json> PersistentVolumeClaimCells(const Json& object) {
  const std::string volume = StringAt(object, {"spec", "volumeName"});
  const bool bound = !volume.empty();
  return {StringAt(object, {"metadata", "name"}),
          VolumePhase(object),
          volume,
          bound ? StorageAmount(At(object, {"status", "capacity"})) : "",
          bound ? FormatAccessModes(At(object, {"status", "accessModes"})) : "",
          StorageClassOf(object),
          OrUnset(StringAt(object, {"spec", "volumeAttributesClassName"})),
          ObjectAge(object),
          OrUnset(StringAt(object, {"spec", "volumeMode"}))};
}

}  // namespace

void SetClaimDefaults(Json& claim) {
  SetDefault(claim, "kind", "PersistentVolumeClaim");
  SetDefault(claim, "apiVersion", "v1");
  SetDefault(MakeObject(claim, "metadata"), "creationTimestamp", nullptr);
}

void ValidateClaimSpec(const Json& spec, const std::string& field, FieldErrors& errors) {
  ValidateAccessModes(At(spec, {"accessModes"}), field + ".accessModes",
                      "at least 1 access mode is required", errors);
  ValidateStorageSize(spec, field, errors);
  const Json &source = At(spec, {"dataSource"}), &reference = At(spec, {"dataSourceRef"});
  ValidateDataSource(source, field + ".dataSource", errors);
  ValidateDataSource(reference, field + ".dataSourceRef", errors);
  if (source.is_null() || reference.is_null()) return;
  if (!StringAt(reference, {"namespace"}).empty()) {
    AddInvalidText(errors, field, "{}",
                   "may not be specified when dataSourceRef.namespace is specified");
  } else if (!SemanticEqual(source, reference) ||
             At(source, {"apiGroup"}) != At(reference, {"apiGroup"})) {
    AddInvalidText(errors, field, "{}", "must match dataSourceRef");
  }
}

Resource PersistentVolumeClaimRow() {
  Resource row =
      PlainRow("", "io.k8s.api.core.v1", "PersistentVolumeClaim", "persistentvolumeclaims");
  row.short_names = {"pvc"};
  row.unobeyed =
      "Pintle stores PersistentVolumeClaims, but with real nodes its controllers do not bind them";
  row.reconciler = Reconciler::kControllerManager;
  row.answers_deleted = true;
  GiveStatus(row);
  row.prepare_for_create = [](Json& object, absl::Time) {
    object["status"] = {{"phase", "Pending"}};
    SettleDataSourceUpdate(object, {});
  };
  row.default_on_read = [](Json& claim) {
    if (Json source = At(claim, {"spec", "dataSource"}); !source.is_null())
      SetDefault(claim["spec"], "dataSourceRef", std::move(source));
  };
  row.prepare_for_update = SettleDataSourceUpdate;
  row.validate = ValidatePersistentVolumeClaim;
  row.set_defaults = [](Json& claim) {
    if (At(claim, {"spec", "resources"}).is_object())
      RoundResourceLists(claim["spec"]["resources"], {"limits", "requests"});
  };
  row.warn = [](const Json& claim, const Json*, Warnings& warnings) {
    WarnOfAnnotation(claim, kBetaStorageClass, kBetaStorageClassWarning, warnings);
    AddFieldWarnings("io.k8s.api.core.v1.PersistentVolumeClaim", claim, "", warnings);
  };
  row.columns = {NameColumn(),
                 TextColumn("Status", "Phase of the claim."),
                 TextColumn("Volume", "Volume that the claim is bound to."),
                 TextColumn("Capacity", "Storage capacity."),
                 TextColumn("Access Modes", "Access modes of the volume."),
                 TextColumn("StorageClass", "Name of the StorageClass."),
                 TextColumn("VolumeAttributesClass", "Name of the VolumeAttributesClass."),
                 AgeColumn(),
                 WideColumn("VolumeMode", "string", "Filesystem or Block.")};
  row.row = PersistentVolumeClaimCells;
  return row;
}

}  // namespace pintle::model
