#include "object/model/kinds/storage/persistent_volume.h"

#include <algorithm>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/pod/storage_systems.h"
#include "object/model/kinds/pod/volumes.h"
#include "object/model/kinds/resource_names.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/rule_walker.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"
#include "object/model/kinds/warnings.h"
#include "object/text.h"
#include "object/times.h"

namespace pintle::model {
namespace {

constexpr const char* kBetaMountOptions = "volume.beta.kubernetes.io/mount-options";

void SetPersistentVolumeDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  SetDefault(spec, "persistentVolumeReclaimPolicy", "Retain");
  SetDefault(spec, "volumeMode", "Filesystem");
  RoundResourceLists(spec, {"capacity"});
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

// Equal, but for keys that change from a beta label to its stable one.
bool IsSameAffinity(const Json& now, const Json& old) {
  if (!now.is_structured() || now.type() != old.type() || now.size() != old.size())
    return SemanticEqual(now, old);
  if (now.is_array()) return std::equal(now.begin(), now.end(), old.begin(), IsSameAffinity);
  for (const auto& [name, value] : now.items()) {
    if (name == "key" && StringAt(value, {}) == CurrentNodeLabel(StringAt(old, {name}))) continue;
    if (!old.contains(name) || !IsSameAffinity(value, old[name])) return false;
  }
  return true;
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
  const Json& wanted = At(spec, {"nodeAffinity"});
  if (!affinity.is_null() && !IsSameAffinity(wanted, affinity))
    AddInvalid(errors, "nodeAffinity", wanted,
               "field is immutable, except for updating from beta label to GA");
  if (old_spec.contains("volumeAttributesClassName") && !spec.contains("volumeAttributesClassName"))
    AddForbidden(errors, "spec.volumeAttributesClassName",
                 "update from non-nil value to nil is forbidden");
}

bool IsRootPath(std::string_view path) {
  int depth = 0;
  for (const std::string_view part : Split(path, '/')) {
    if (!part.empty() && part != ".") depth = std::max(0, depth + (part == ".." ? -1 : 1));
  }
  return path.starts_with('/') && depth == 0;
}

void ValidatePersistentVolume(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  ValidateAccessModes(At(spec, {"accessModes"}), "spec.accessModes", {}, errors);
  ValidateVolumeCapacity(At(spec, {"capacity"}), errors);
  const std::string source = ValidatePersistentSource(spec, "spec", errors);
  ValidateVolumePlace(spec, source, errors);
  if (spec.contains("volumeAttributesClassName") && !spec.contains("csi"))
    AddRequired(errors, "spec.csi", "has to be specified when using volumeAttributesClassName");
  const std::string portal = StringAt(spec, {"iscsi", "targetPortal"});
  if (!At(spec, {"iscsi", "initiatorName"}).is_null() &&
      StringAt(object, {"metadata", "name"}).size() + portal.size() >= 64)
    AddInvalid(errors, "spec.iscsi.targetportal", portal,
               "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if "
               "iscsi.initiatorName is specified.");
  static constexpr std::string_view kWithoutOptions[] = {
      "csi",     "fc",       "flexVolume", "flocker", "hostPath", "local", "portworxVolume",
      "scaleIO", "storageos"};
  if (!At(object, {"metadata", "annotations", kBetaMountOptions}).is_null() &&
      std::ranges::count(kWithoutOptions, source) > 0)
    AddForbidden(errors, StrCat("metadata.annotations.", kBetaMountOptions),
                 "may not specify mount options for this volume type");
  if (StringAt(spec, {"persistentVolumeReclaimPolicy"}) == "Recycle" &&
      IsRootPath(StringAt(spec, {"hostPath", "path"}))) {
    AddForbidden(errors, "spec.persistentVolumeReclaimPolicy",
                 "may not be 'recycle' for a hostPath mount of '/'");
  }
  if (old != nullptr) ValidateVolumeUpdate(spec, At(*old, {"spec"}), errors);
}

void WarnOfPersistentVolume(const Json& object, const Json*, Warnings& warnings) {
  WarnOfAnnotation(object, kBetaStorageClass, kBetaStorageClassWarning, warnings);
  WarnOfAnnotation(object, kBetaMountOptions,
                   R"(deprecated since v1.31; use "mountOptions" attribute instead)", warnings);
  if (At(object, {"spec", "persistentVolumeReclaimPolicy"}) == "Recycle")
    AddWarning(warnings, "spec.persistentVolumeReclaimPolicy",
               "The Recycle reclaim policy is deprecated. Instead, the recommended approach is to "
               "use dynamic provisioning.");
  AddFieldWarnings("io.k8s.api.core.v1.PersistentVolume", object, "", warnings);
  if (!At(object, {"spec", "storageos"}).is_null())
    AddWarning(warnings, "spec.storageOS", "deprecated in v1.22, non-functional in v1.25+");
}

std::vector<Json> PersistentVolumeCells(const Json& object) {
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
          ObjectAge(object),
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

std::string ValidatePersistentSource(const Json& spec, const std::string& field,
                                     FieldErrors& errors) {
  return ValidateVolumeSource(spec, kPersistentSources, field, errors);
}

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
  row.warn = WarnOfPersistentVolume;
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

}  // namespace pintle::model
