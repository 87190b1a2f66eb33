#include <string>

#include "object/times.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/pod/pod_parts.h"
#include "server/kube/resources/pod/storage_systems.h"
#include "server/kube/resources/pod/volumes.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/typed_equal.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

void SetPersistentVolumeDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  SetDefault(spec, "persistentVolumeReclaimPolicy", "Retain");
  SetDefault(spec, "volumeMode", "Filesystem");
}

// In the order in which upstream looks.
constexpr VolumeSource kPersistentSources[] = {
    {"hostPath"},
    {"gcePersistentDisk", ValidateGceDisk, "persistentDisk"},
    {"awsElasticBlockStore"},
    {"glusterfs"},
    {"flocker", ValidateFlocker},
    {"nfs"},
    {"rbd"},
    {"quobyte"},
    {"cephfs"},
    {"iscsi", ValidateIscsi},
    {"cinder"},
    {"fc", ValidateFibreChannel},
    {"flexVolume", ValidateFlexVolume},
    {"azureFile"},
    {"vsphereVolume"},
    {"photonPersistentDisk"},
    {"portworxVolume"},
    {"azureDisk", ValidateAzureDisk},
    {"scaleIO"},
    {"local"},
    {"storageos"},
    {"csi"},
};

void ValidateVolumeCapacity(const Json& capacity, FieldErrors& errors) {
  if (capacity.empty()) AddRequired(errors, "spec.capacity");
  if (capacity.size() != 1 || !capacity.contains("storage")) {
    AddNotSupported(errors, "spec.capacity", capacity.is_null() ? Json::object() : capacity,
                    {"storage"});
  }
  if (!capacity.is_object()) return;
  for (const auto& [name, amount] : capacity.items()) {
    ValidatePositiveQuantity(amount, Keyed("spec.capacity", name), errors);
  }
}

void ValidateVolumePlace(const Json& spec, const std::string& source, FieldErrors& errors) {
  const Json& affinity = At(spec, {"nodeAffinity"});
  if (affinity.is_null()) {
    if (source == "local") {
      AddRequired(errors, "spec.nodeAffinity", "Local volume requires node affinity");
    }
    return;
  }
  ValidateNodeSelector(At(affinity, {"required"}), "spec.nodeAffinity.required", errors);
}

void ValidateVolumeUpdate(Json spec, const Json& old_spec, FieldErrors& errors) {
  // It may be added later, so that an existing volume can be expanded.
  if (spec.contains("csi") && At(old_spec, {"csi", "controllerExpandSecretRef"}).is_null())
    spec["csi"].erase("controllerExpandSecretRef");
  for (const VolumeSource& kind : kPersistentSources) {
    if (TypedEqual("core.v1.PersistentVolumeSpec", {{kind.name, At(spec, {kind.name})}},
                   {{kind.name, At(old_spec, {kind.name})}}))
      continue;
    AddForbidden(errors, "spec.persistentvolumesource",
                 "spec.persistentvolumesource is immutable after creation");
    break;
  }
  ValidateImmutable(At(spec, {"volumeMode"}), At(old_spec, {"volumeMode"}), "volumeMode", errors);
  const Json& affinity = At(old_spec, {"nodeAffinity"});
  if (!affinity.is_null()) {
    ValidateImmutable(At(spec, {"nodeAffinity"}), affinity, "nodeAffinity", errors);
  }
}

void ValidatePersistentVolume(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  ValidateAccessModes(At(spec, {"accessModes"}), "spec.accessModes", {}, errors);
  ValidateVolumeCapacity(At(spec, {"capacity"}), errors);
  const std::string source = ValidateVolumeSource(spec, kPersistentSources, "spec", errors);
  ValidateVolumePlace(spec, source, errors);
  if (StringAt(spec, {"hostPath", "path"}) == "/" &&
      StringAt(spec, {"persistentVolumeReclaimPolicy"}) == "Recycle") {
    AddForbidden(errors, "spec.persistentVolumeReclaimPolicy",
                 "may not be 'recycle' for a hostPath mount of '/'");
  }
  if (old != nullptr) ValidateVolumeUpdate(spec, At(*old, {"spec"}), errors);
}

std::vector<Json> PersistentVolumeCells(const Json& object, absl::Time now) {
  const Json& spec = At(object, {"spec"});
  const Json& claim = At(spec, {"claimRef"});
  return {StringAt(object, {"metadata", "name"}),
          StorageAmount(At(spec, {"capacity"})),
          FormatAccessModes(At(spec, {"accessModes"})),
          StringAt(spec, {"persistentVolumeReclaimPolicy"}),
          VolumePhase(object),
          claim.is_null() ? "" : StringAt(claim, {"namespace"}) + "/" + StringAt(claim, {"name"}),
          StorageClassOf(object),
          OrUnset(StringAt(spec, {"volumeAttributesClassName"})),
          StringAt(object, {"status", "reason"}),
          ObjectAge(object, now),
          OrUnset(StringAt(spec, {"volumeMode"}))};
}

// Unless the client gives a new time itself.
void DatePhase(Json& object, const Json& old, absl::Time now) {
  constexpr const char* kTime = "lastPhaseTransitionTime";
  Json& status = MakeObject(object, "status");
  const Json& before = At(old, {"status", kTime});
  if (At(status, {"phase"}) == At(old, {"status", "phase"})) {
    if (!before.is_null()) SetDefault(status, kTime, before);
  } else if (!status.contains(kTime) || status[kTime] == before) {
    status[kTime] = Rfc3339Seconds(now);
  }
}

}  // namespace

Resource PersistentVolumeRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "PersistentVolume", "persistentvolumes");
  row.short_names = {"pv"};
  row.namespaced = false;
  row.unobeyed =
      "Pintle stores PersistentVolumes, but with real nodes its controllers do not bind them";
  row.reconciler = Reconciler::kControllerManager;
  row.answers_deleted = true;
  GiveStatus(row);
  row.prepare_for_create = [](Json& object, absl::Time now) {
    object["status"] = {{"phase", "Pending"}, {"lastPhaseTransitionTime", Rfc3339Seconds(now)}};
  };
  row.subresources.back().keep = DatePhase;
  row.set_defaults = SetPersistentVolumeDefaults;
  row.validate = ValidatePersistentVolume;
  row.columns = {NameColumn(),
                 TextColumn("Capacity", "Storage capacity."),
                 TextColumn("Access Modes", "Access modes of the volume."),
                 TextColumn("Reclaim Policy", "Reclaim policy for released volumes."),
                 TextColumn("Status", "Phase of the volume."),
                 TextColumn("Claim", "Claim that the volume is bound to."),
                 TextColumn("StorageClass", "Name of the StorageClass."),
                 TextColumn("VolumeAttributesClass", "Name of the VolumeAttributesClass."),
                 TextColumn("Reason", "Reason for the current phase."),
                 AgeColumn(),
                 WideColumn("VolumeMode", "string", "Filesystem or Block.")};
  row.row = PersistentVolumeCells;
  return row;
}

}  // namespace pintle::server::kube
