#include <string>

#include "object/names.h"
#include "object/quantity.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/pod/pod_parts.h"
#include "server/kube/resources/pod/volumes.h"
#include "server/kube/resources/resource_names.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/typed_equal.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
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
  if (At(allowed, {"storageClassName"}).is_null()) take("storageClassName");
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
      AddComplaints(errors, "status." + map, name, CheckQualifiedName(name));
      if (name != "storage" && IsNativeResource(name))
        AddNotSupported(errors, "status." + map, name, {"storage"});
    }
  }
}

void ValidatePersistentVolumeClaim(const Json& object, const Json* old, FieldErrors& errors) {
  ValidateClaimSpec(At(object, {"spec"}), "spec", errors);
  ValidateClaimResourceKeys(At(object, {"status"}), errors);
  if (old != nullptr) ValidateClaimUpdate(object, *old, errors);
}

std::vector<Json> PersistentVolumeClaimCells(const Json& object, absl::Time now) {
  const std::string volume = StringAt(object, {"spec", "volumeName"});
  const bool bound = !volume.empty();
  return {StringAt(object, {"metadata", "name"}),
          VolumePhase(object),
          volume,
          bound ? StorageAmount(At(object, {"status", "capacity"})) : "",
          bound ? FormatAccessModes(At(object, {"status", "accessModes"})) : "",
          StorageClassOf(object),
          OrUnset(StringAt(object, {"spec", "volumeAttributesClassName"})),
          ObjectAge(object, now),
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
  ValidateDataSource(At(spec, {"dataSource"}), field + ".dataSource", errors);
  ValidateDataSource(At(spec, {"dataSourceRef"}), field + ".dataSourceRef", errors);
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
    SettleDataSource(object["spec"]);
  };
  row.default_on_read = [](Json& claim) {
    if (Json source = At(claim, {"spec", "dataSource"}); !source.is_null())
      SetDefault(claim["spec"], "dataSourceRef", std::move(source));
  };
  row.prepare_for_update = SettleDataSourceUpdate;
  row.validate = ValidatePersistentVolumeClaim;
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

}  // namespace pintle::server::kube
