#include <set>
#include <string>

#include "object/names.h"
#include "object/quantity.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/file_paths.h"
#include "server/kube/resources/pod/pod_parts.h"
#include "server/kube/resources/pod/storage_systems.h"

namespace pintle::server::kube {
namespace {

void ValidateDownwardFiles(const Json& source, const std::string& field, FieldErrors& errors) {
  const Json& items = At(source, {"items"});
  for (size_t i = 0; i < items.size(); ++i) {
    const std::string at = field;
    ValidateFilePath(StringAt(items[i], {"path"}), at + ".path", errors);
    const Json& of_pod = At(items[i], {"fieldRef"});
    const Json& of_container = At(items[i], {"resourceFieldRef"});
    if (!of_pod.is_null()) {
      ValidateFieldRef(of_pod,
                       {"metadata.annotations", "metadata.labels", "metadata.name",
                        "metadata.namespace", "metadata.uid"},
                       at + ".fieldRef", errors);
      if (!of_container.is_null()) {
        AddInvalid(errors, at, "resource",
                   "fieldRef and resourceFieldRef can not be specified simultaneously");
      }
    } else if (!of_container.is_null()) {
      ValidateResourceRef(of_container, /*names_container=*/true, at + ".resourceFieldRef", errors);
    } else {
      AddRequired(errors, at, "one of fieldRef and resourceFieldRef is required");
    }
    ValidateFileMode(At(items[i], {"mode"}), at + ".mode", errors);
  }
}

void ValidateProjection(const Json& source, const std::string& field, FieldErrors& errors) {
  int kinds = 0;
  for (const char* kind :
       {"secret", "configMap", "downwardAPI", "serviceAccountToken", "clusterTrustBundle"}) {
    const Json& projection = At(source, {kind});
    if (projection.is_null()) continue;
    const std::string at = field + "." + kind;
    if (++kinds > 1) {
      AddForbidden(errors, at, "may not specify more than 1 volume type per source");
      continue;
    }
    if (std::string_view(kind) == "downwardAPI") ValidateDownwardFiles(projection, at, errors);
  }
}

void ValidateProjected(const Json& projected, const std::string& field, FieldErrors& errors) {
  const Json& sources = At(projected, {"sources"});
  std::set<std::string> paths;
  for (size_t i = 0; i < sources.size(); ++i) {
    ValidateProjection(sources[i], Indexed(field + ".sources", i), errors);
    for (const auto& [kind, projection] : sources[i].items()) {
      const auto take = [&, name = StringAt(projection, {"name"})](const Json& file) {
        const std::string path = StringAt(file, {"path"});
        if (path.empty() || paths.insert(path).second) return;
        AddInvalid(errors, field, name, "conflicting duplicate paths");
      };
      take(projection);
      for (const Json& item : At(projection, {"items"})) take(item);
    }
  }
}

void ValidateEmptyDir(const Json& source, const std::string& field, FieldErrors& errors) {
  const absl::StatusOr<Quantity> size = Quantity::Parse(StringAt(source, {"sizeLimit"}));
  if (size.ok() && size->is_negative()) {
    AddForbidden(errors, field + ".sizeLimit", "SizeLimit field must be a valid resource quantity");
  }
}

void ValidateEphemeral(const Json& source, const std::string& field, FieldErrors& errors) {
  const Json& claim = At(source, {"volumeClaimTemplate"});
  if (claim.is_null()) return;
  ValidateClaimSpec(At(claim, {"spec"}), field + ".volumeClaimTemplate.spec", errors);
}

// In the order in which upstream looks.
constexpr VolumeSource kVolumeSources[] = {
    {"emptyDir", ValidateEmptyDir},
    {"hostPath"},
    {"gitRepo"},
    {"gcePersistentDisk", ValidateGceDisk, "persistentDisk"},
    {"awsElasticBlockStore"},
    {"secret"},
    {"nfs"},
    {"iscsi", ValidateIscsi},
    {"glusterfs"},
    {"flocker", ValidateFlocker},
    {"persistentVolumeClaim"},
    {"rbd"},
    {"cinder"},
    {"cephfs"},
    {"quobyte"},
    {"downwardAPI", ValidateDownwardFiles},
    {"fc", ValidateFibreChannel},
    {"flexVolume", ValidateFlexVolume},
    {"configMap"},
    {"azureFile"},
    {"vsphereVolume"},
    {"photonPersistentDisk"},
    {"portworxVolume"},
    {"azureDisk", ValidateAzureDisk},
    {"storageos"},
    {"projected", ValidateProjected},
    {"scaleIO"},
    {"csi"},
    {"ephemeral", ValidateEphemeral},
    {"image"},
};

}  // namespace

std::string ValidateVolumeSource(const Json& volume, std::span<const VolumeSource> kinds,
                                 const std::string& field, FieldErrors& errors) {
  std::string found;
  for (const VolumeSource& kind : kinds) {
    const Json& source = At(volume, {kind.name});
    if (source.is_null()) continue;
    if (!found.empty()) {
      AddForbidden(errors, field + "." + kind.name, "may not specify more than 1 volume type");
      continue;
    }
    found = kind.name;
    if (kind.validate != nullptr)
      kind.validate(source, field + "." + (kind.path != nullptr ? kind.path : kind.name), errors);
  }
  if (found.empty()) AddRequired(errors, field, "must specify a volume type");
  return found;
}

void ValidateVolumes(const Json& spec, const std::string& field, PodContext& pod,
                     FieldErrors& errors) {
  const Json& volumes = At(spec, {"volumes"});
  for (size_t i = 0; i < volumes.size(); ++i) {
    const std::string at = Indexed(field + ".volumes", i);
    const std::string name = StringAt(volumes[i], {"name"});
    const size_t before = errors.size();
    const std::string source = ValidateVolumeSource(volumes[i], kVolumeSources, at, errors);
    // A template may leave the image to whoever makes a pod of it.
    if (source == "image" && !pod.is_template &&
        StringAt(volumes[i], {"image", "reference"}).empty()) {
      AddRequired(errors, at + ".image.reference");
    }
    if (errors.size() == before) pod.volumes.emplace(name, source);
  }
}

}  // namespace pintle::server::kube
