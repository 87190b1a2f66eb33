#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_split.h"
#include "object/names.h"
#include "object/path.h"
#include "object/quantity.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/pod/pod_parts.h"
#include "server/kube/resources/pod/storage_systems.h"
#include "server/kube/resources/pod/volumes.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

void ValidateMode(const Json& source, const char* name, const std::string& field,
                  FieldErrors& errors) {
  const Json& mode = At(source, {name});
  if (mode.is_number() && (mode < 0 || mode > 0777)) {
    AddInvalid(errors, field + "." + name, mode,
               "must be a number between 0 and 0777 (octal), both inclusive");
  }
}

// Where a file goes: ".." and what begins with it belong to who writes them.
void ValidateFilePath(const Json& item, const std::string& field, FieldErrors& errors) {
  const std::string path = StringAt(item, {"path"});
  if (path.empty()) AddRequired(errors, field + ".path");
  ValidateDescendingPath(path, field + ".path", errors);
  if (path.starts_with("..") && !path.starts_with("../")) {
    AddInvalid(errors, field + ".path", path, "must not start with '..'");
  }
}

// Files out of a ConfigMap or Secret.
void ValidateKeyedFiles(const Json& source, const std::string& field, FieldErrors& errors) {
  ValidateMode(source, "defaultMode", field, errors);
  const Json& items = At(source, {"items"});
  for (size_t i = 0; i < items.size(); ++i) {
    const std::string at = Indexed(field + ".items", i);
    if (StringAt(items[i], {"key"}).empty()) AddRequired(errors, at + ".key");
    ValidateFilePath(items[i], at, errors);
    ValidateMode(items[i], "mode", at, errors);
  }
}

void ValidateDownwardFiles(const Json& source, const std::string& field, FieldErrors& errors) {
  ValidateMode(source, "defaultMode", field, errors);
  const Json& items = At(source, {"items"});
  for (size_t i = 0; i < items.size(); ++i) {
    const std::string at = field;
    ValidateFilePath(items[i], at, errors);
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
    ValidateMode(items[i], "mode", at, errors);
  }
}

void ValidateToken(const Json& token, const std::string& field, FieldErrors& errors) {
  const int64_t seconds = IntAt(token, {"expirationSeconds"}, 3600);
  if (seconds < 600) {
    AddInvalid(errors, field + ".expirationSeconds", seconds,
               "may not specify a duration less than 10 minutes");
  } else if (seconds > int64_t{1} << 32) {
    AddInvalid(errors, field + ".expirationSeconds", seconds,
               "may not specify a duration larger than 2^32 seconds");
  }
  ValidateFilePath(token, field, errors);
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
    const std::string_view name = kind;
    if (name == "downwardAPI") {
      ValidateDownwardFiles(projection, at, errors);
    } else if (name == "serviceAccountToken") {
      ValidateToken(projection, at, errors);
    } else if (name == "clusterTrustBundle") {
      ValidateFilePath(projection, at, errors);
    } else {
      if (StringAt(projection, {"name"}).empty()) AddRequired(errors, at + ".name");
      ValidateKeyedFiles(projection, at, errors);
    }
  }
}

void ValidateProjected(const Json& projected, const std::string& field, FieldErrors& errors) {
  ValidateMode(projected, "defaultMode", field, errors);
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

void ValidateGitRepo(const Json& source, const std::string& field, FieldErrors& errors) {
  ValidateDescendingPath(StringAt(source, {"directory"}), field + ".directory", errors);
}

void ValidateEphemeral(const Json& source, const std::string& field, FieldErrors& errors) {
  const Json& claim = At(source, {"volumeClaimTemplate"});
  if (claim.is_null()) return AddRequired(errors, field + ".volumeClaimTemplate");
  ValidateClaimSpec(At(claim, {"spec"}), field + ".volumeClaimTemplate.spec", errors);
}

void ValidateImageVolume(const Json& source, const std::string& field, FieldErrors& errors) {
  ValidateOneOf(source, "pullPolicy", field, {"Always", "IfNotPresent", "Never"}, errors);
}

// In the order in which upstream looks.
constexpr VolumeSource kVolumeSources[] = {
    {"emptyDir", {}, ValidateEmptyDir},
    {"hostPath", {"path"}, ValidateHostPath},
    {"gitRepo", {"repository"}, ValidateGitRepo},
    {"gcePersistentDisk", {"pdName"}, ValidatePartition, "persistentDisk"},
    {"awsElasticBlockStore", {"volumeID"}, ValidatePartition},
    {"secret", {"secretName"}, ValidateKeyedFiles},
    {"nfs", {"server", "path"}, ValidateNfs},
    {"iscsi", {"targetPortal", "iqn"}, ValidateIscsi},
    {"glusterfs", {"endpoints", "path"}},
    {"flocker", {}, ValidateFlocker},
    {"persistentVolumeClaim", {"claimName"}},
    {"rbd", {"monitors", "image"}},
    {"cinder", {"volumeID"}},
    {"cephfs", {"monitors"}},
    {"quobyte", {"registry", "volume"}},
    {"downwardAPI", {}, ValidateDownwardFiles},
    {"fc", {}, ValidateFibreChannel},
    {"flexVolume", {"driver"}, ValidateFlexVolume},
    {"configMap", {"name"}, ValidateKeyedFiles},
    {"azureFile", {"secretName", "shareName"}},
    {"vsphereVolume", {"volumePath"}},
    {"photonPersistentDisk", {"pdID"}},
    {"portworxVolume", {"volumeID"}},
    {"azureDisk", {"diskName", "diskURI"}, ValidateAzureDisk},
    {"storageos", {"volumeName"}, ValidateStorageOs},
    {"projected", {}, ValidateProjected},
    {"scaleIO", {"gateway", "system", "volumeName"}},
    {"csi", {"driver"}, ValidateCsi},
    {"ephemeral", {}, ValidateEphemeral},
    {"image", {}, ValidateImageVolume},
};

bool IsUnset(const Json& value) { return value.is_null() || value == "" || value.empty(); }

}  // namespace

void ValidateHostPath(const Json& source, const std::string& field, FieldErrors& errors) {
  ValidateNoBacksteps(StringAt(source, {"path"}), field + ".path", errors);
  ValidateOneOf(source, "type", field,
                {"BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File",
                 "FileOrCreate", "Socket"},
                errors);
}

void ValidateNfs(const Json& source, const std::string& field, FieldErrors& errors) {
  const std::string path = StringAt(source, {"path"});
  if (!path.empty() && path[0] != '/') {
    AddInvalid(errors, field + ".path", path, "must be an absolute path");
  }
}

void ValidateCsi(const Json& source, const std::string& field, FieldErrors& errors) {
  const std::string driver = StringAt(source, {"driver"});
  if (!driver.empty()) ValidateDriverName(driver, field + ".driver", errors);
  ValidateSecretName(source, "nodePublishSecretRef", field, errors);
}

std::string ValidateVolumeSource(const Json& volume, std::span<const VolumeSource> kinds,
                                 const std::string& field, FieldErrors& errors) {
  std::string found;
  for (const VolumeSource& kind : kinds) {
    const Json& source = At(volume, {kind.name});
    if (source.is_null()) continue;
    const std::string at = field + "." + (kind.path != nullptr ? kind.path : kind.name);
    if (!found.empty()) {
      AddForbidden(errors, field + "." + kind.name, "may not specify more than 1 volume type");
      continue;
    }
    found = kind.name;
    for (const char* name : kind.required) {
      if (name != nullptr && IsUnset(At(source, {name}))) AddRequired(errors, at + "." + name);
    }
    if (kind.validate != nullptr) kind.validate(source, at, errors);
  }
  if (found.empty()) AddRequired(errors, field, "must specify a volume type");
  return found;
}

void ValidateNoBacksteps(const std::string& path, const std::string& field, FieldErrors& errors) {
  for (const absl::string_view part : absl::StrSplit(path, '/')) {
    if (part == "..") return AddInvalid(errors, field, path, "must not contain '..'");
  }
}

void ValidateDescendingPath(const std::string& path, const std::string& field,
                            FieldErrors& errors) {
  if (path.starts_with('/')) AddInvalid(errors, field, path, "must be a relative path");
  ValidateNoBacksteps(path, field, errors);
}

void ValidateVolumes(const Json& spec, const std::string& field, PodContext& pod,
                     FieldErrors& errors) {
  const Json& volumes = At(spec, {"volumes"});
  std::set<std::string> names;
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
    if (name.empty()) {
      AddRequired(errors, at + ".name");
    } else {
      AddComplaints(errors, at + ".name", name, CheckDns1123Label(name));
      if (names.contains(name)) AddDuplicate(errors, at + ".name", name);
    }
    if (errors.size() > before) continue;
    names.insert(name);
    pod.volumes.emplace(name, source);
  }
}

}  // namespace pintle::server::kube
