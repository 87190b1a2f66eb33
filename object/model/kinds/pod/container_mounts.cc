#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/file_paths.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/validation.h"

namespace pintle::model {
namespace {

void ValidatePropagation(const Json& mount, bool privileged, const std::string& field,
                         FieldErrors& errors) {
  const std::string propagation = StringAt(mount, {"mountPropagation"});
  ValidateOneOf(mount, "mountPropagation", field, {"Bidirectional", "HostToContainer", "None"},
                errors);
  if (propagation == "Bidirectional" && !privileged) {
    AddForbidden(errors, field + ".mountPropagation",
                 "Bidirectional mount propagation is available only to privileged containers");
  }
  const std::string recursive = StringAt(mount, {"recursiveReadOnly"});
  ValidateOneOf(mount, "recursiveReadOnly", field, {"Disabled", "Enabled", "IfPossible"}, errors);
  if (recursive != "Enabled" && recursive != "IfPossible") return;
  if (At(mount, {"readOnly"}) != true) {
    AddForbidden(errors, field + ".recursiveReadOnly",
                 "may only be specified when readOnly is true");
  }
  if (!propagation.empty() && propagation != "None") {
    AddForbidden(errors, field + ".recursiveReadOnly",
                 "may only be specified when mountPropagation is None or not specified");
  }
}

void ValidateSubPaths(const Json& mount, const std::string& field, const std::string& parent,
                      FieldErrors& errors) {
  const std::string plain = StringAt(mount, {"subPath"});
  const std::string expression = StringAt(mount, {"subPathExpr"});
  for (const char* name : {"subPath", "subPathExpr"}) {
    const std::string path = StringAt(mount, {name});
    if (!path.empty()) ValidateDescendingPath(path, parent + "." + name, errors);
  }
  if (!plain.empty() && !expression.empty()) {
    AddInvalid(errors, field + ".subPathExpr", expression,
               "subPathExpr and subPath are mutually exclusive");
  }
}

void ValidateVolumeDevices(const Json& container, const std::string& field, const PodContext& pod,
                           FieldErrors& errors) {
  const Json& devices = At(container, {"volumeDevices"});
  const Json& mounts = At(container, {"volumeMounts"});
  if (devices.empty()) return;
  if (!pod.host_users) AddForbidden(errors, field + ".volumeDevices", "when `hostUsers` is false");
  const std::set<std::string> mounted_names = ValuesOf(mounts, "name");
  const std::set<std::string> mounted_paths = ValuesOf(mounts, "mountPath");
  std::set<std::string> names;
  std::set<std::string> paths;
  for (size_t i = 0; i < devices.size(); ++i) {
    const std::string at = Indexed(field + ".volumeDevices", i);
    const std::string name = StringAt(devices[i], {"name"});
    const std::string path = StringAt(devices[i], {"devicePath"});
    const auto volume = pod.volumes.find(name);
    if (!names.insert(name).second) AddInvalid(errors, at + ".name", name, "must be unique");
    if (volume == pod.volumes.end()) {
      AddNotFound(errors, at + ".name", name);
    } else if (volume->second != "persistentVolumeClaim" && volume->second != "ephemeral") {
      AddInvalid(errors, at + ".name", name,
                 "can only use volume source type of PersistentVolumeClaim or Ephemeral for block "
                 "mode");
    }
    if (!paths.insert(path).second) {
      AddInvalid(errors, at + ".devicePath", path, "must be unique");
    }
    if (mounted_names.contains(name)) {
      AddInvalid(errors, at + ".name", name, "must not already exist in volumeMounts");
    }
    if (mounted_paths.contains(path)) {
      AddInvalid(errors, at + ".devicePath", path,
                 "must not already exist as a path in volumeMounts");
    }
  }
  for (size_t i = 0; i < mounts.size(); ++i) {
    const std::string at = Indexed(field + ".volumeMounts", i);
    if (const std::string name = StringAt(mounts[i], {"name"}); names.contains(name))
      AddInvalid(errors, at + ".name", name, "must not already exist in volumeDevices");
    if (const std::string path = StringAt(mounts[i], {"mountPath"}); paths.contains(path))
      AddInvalid(errors, at + ".mountPath", path,
                 "must not already exist as a path in volumeDevices");
  }
}

}  // namespace

void ValidateMounts(const Json& container, const std::string& field, const PodContext& pod,
                    FieldErrors& errors) {
  const bool privileged = At(container, {"securityContext", "privileged"}) == true;
  const Json& mounts = At(container, {"volumeMounts"});
  const std::string list = field + ".volumeMounts";
  std::set<std::string> paths;
  for (size_t i = 0; i < mounts.size(); ++i) {
    const std::string at = Indexed(list, i);
    const std::string name = StringAt(mounts[i], {"name"});
    const std::string path = StringAt(mounts[i], {"mountPath"});
    const auto volume = pod.volumes.find(name);
    if (volume == pod.volumes.end()) AddNotFound(errors, at + ".name", name);
    if (!paths.insert(path).second) AddInvalid(errors, at + ".mountPath", path, "must be unique");
    ValidateSubPaths(mounts[i], at, list, errors);
    ValidatePropagation(mounts[i], privileged, list, errors);
  }
  ValidateVolumeDevices(container, field, pod, errors);
}

}  // namespace pintle::model
