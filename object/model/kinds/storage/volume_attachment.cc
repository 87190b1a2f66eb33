#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/volumes.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/storage/persistent_volume.h"
#include "object/model/kinds/typed_equal.h"
#include "object/names.h"

namespace pintle::model {
namespace {

constexpr int kMaxAttachmentMetadataBytes = 256 * 1024;

void ValidateInlineVolume(const Json& spec, FieldErrors& errors) {
  const std::string at = "spec.source.inlineVolumeSpec.",
                    here = " in the context of inline volumes";
  if (!spec.contains("csi")) AddRequired(errors, at + "csi", "has to be specified" + here);
  ValidateAccessModes(At(spec, {"accessModes"}), at + "accessModes", {}, errors);
  ValidatePersistentSource(spec, "spec.source.inlineVolumeSpec", errors);
  for (const char* name : {"claimRef", "capacity", "nodeAffinity", "storageClassName"}) {
    if (spec.contains(name)) AddForbidden(errors, at + name, "may not be specified" + here);
  }
  if (const char* name = "persistentVolumeReclaimPolicy";
      spec.contains(name) && spec[name] != "Retain")
    AddForbidden(errors, at + name, "may only be Retain" + here);
  if (At(spec, {"volumeMode"}) == "Block")
    AddForbidden(errors, at + "volumeMode",
                 "may not specify volumeMode other than Filesystem" + here);
}

void ValidateAttachedVolume(const Json& source, FieldErrors& errors) {
  constexpr const char* kOne =
      "must specify exactly one of inlineVolumeSpec and persistentVolumeName";
  const Json& name = At(source, {"persistentVolumeName"});
  const bool is_inline = !At(source, {"inlineVolumeSpec"}).is_null();
  if (name.is_null()) {
    if (!is_inline) return AddRequired(errors, "spec.source", kOne);
    return ValidateInlineVolume(At(source, {"inlineVolumeSpec"}), errors);
  }
  if (is_inline) return AddForbidden(errors, "spec.source", kOne);
  if (name == "")
    AddRequired(errors, "spec.source.persistentVolumeName",
                "must specify non empty persistentVolumeName");
}

void ValidateAttributesClass(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& parameters = At(object, {"parameters"});
  ValidateProvisionerParameters(parameters, errors);
  if (old == nullptr) return;
  for (const char* name : {"driverName", "parameters"}) {
    if (TypedFieldEqual("storage.v1.VolumeAttributesClass", name, object, *old)) continue;
    AddForbidden(errors, name, "updates to " + std::string(name) + " are forbidden.");
  }
}

}  // namespace

Resource VolumeAttachmentRow() {
  Resource row =
      PlainRow("storage.k8s.io", "io.k8s.api.storage.v1", "VolumeAttachment", "volumeattachments");
  row.namespaced = false;
  row.unconditional_update = false;
  row.unobeyed = "Pintle stores VolumeAttachments; attaching volumes requires their CSI driver";
  row.answers_deleted = true;
  GiveStatus(row, {{"attached", false}}, AllClientMetadata());
  row.validate = [](const Json& object, const Json*, FieldErrors& errors) {
    ValidateAttachedVolume(At(object, {"spec", "source"}), errors);
    size_t bytes = 0;
    for (const auto& [key, value] : At(object, {"status", "attachmentMetadata"}).items())
      bytes += key.size() + StringAt(value, {}).size();
    if (bytes > kMaxAttachmentMetadataBytes)
      AddTooLong(errors, "status.attachmentMetadata", kMaxAttachmentMetadataBytes);
  };
  row.columns = {NameColumn(),
                 TextColumn("Attacher", "Driver that attaches the volume."),
                 TextColumn("PV", "The persistent volume."),
                 TextColumn("Node", "The node."),
                 {"Attached", "boolean", "", "Whether the volume is attached.", 0},
                 AgeColumn()};
  row.row = [](const Json& object) -> std::vector<Json> {
    const Json& spec = At(object, {"spec"});
    return {StringAt(object, {"metadata", "name"}),
            StringAt(spec, {"attacher"}),
            StringAt(spec, {"source", "persistentVolumeName"}),
            StringAt(spec, {"nodeName"}),
            At(object, {"status", "attached"}) == true,
            ObjectAge(object)};
  };
  return row;
}

Resource VolumeAttributesClassRow() {
  Resource row = PlainRow("storage.k8s.io", "io.k8s.api.storage.v1", "VolumeAttributesClass",
                          "volumeattributesclasses");
  row.short_names = {"vac"};
  row.namespaced = false;
  row.unobeyed = "Pintle stores VolumeAttributesClasses; applying them requires their CSI driver";
  row.answers_deleted = true;
  row.validate = ValidateAttributesClass;
  row.columns = {NameColumn(), TextColumn("DriverName", "The driver."), AgeColumn()};
  row.row = [](const Json& object) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), StringAt(object, {"driverName"}),
            ObjectAge(object)};
  };
  return row;
}

}  // namespace pintle::model
