#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

// "metadata.labels['app']" → "metadata.labels" and "app"; false when there is no subscript.
bool SplitSubscript(std::string_view text, std::string_view& path, std::string_view& key) {
  const size_t open = text.find("['");
  if (!text.ends_with("']") || open == std::string_view::npos || open == 0) return false;
  path = text.substr(0, open);
  key = text.substr(open + 2, text.size() - open - 4);
  return true;
}

// Fields of a pod that anything at all may be asked of.
bool IsPodField(std::string_view path) {
  static constexpr std::string_view kFields[] = {
      "metadata.annotations", "metadata.labels",         "metadata.name",      "metadata.namespace",
      "metadata.uid",         "spec.nodeName",           "spec.restartPolicy", "spec.schedulerName",
      "status.phase",         "spec.serviceAccountName", "status.hostIP",      "status.hostIPs",
      "status.podIP",         "status.podIPs",           "spec.host"};
  return std::find(std::begin(kFields), std::end(kFields), path) != std::end(kFields);
}

// A variable out of a file that another container of the pod has written.
void ValidateFileKeyRef(const Json& reference, const std::string& field, const PodContext& pod,
                        FieldErrors& errors) {
  const std::string volume = StringAt(reference, {"volumeName"});
  const auto found = pod.volumes.find(volume);
  if (found == pod.volumes.end()) {
    AddNotFound(errors, field + ".volumeName", volume);
  } else if (found->second != "emptyDir") {
    AddInvalid(errors, field + ".volumeName", volume, "referenced volume must be of type emptyDir");
  }
}

void ValidateValueFrom(const Json& variable, const std::string& field, const PodContext& pod,
                       FieldErrors& errors) {
  const Json& source = At(variable, {"valueFrom"});
  if (source.is_null()) return;
  for (const auto& [name, reference] : source.items()) {
    const std::string at = field + "." + name;
    if (name == "fieldRef") {
      ValidateFieldRef(reference,
                       {"metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName",
                        "spec.serviceAccountName", "status.hostIP", "status.hostIPs",
                        "status.podIP", "status.podIPs"},
                       at, errors);
    } else if (name == "resourceFieldRef") {
      ValidateResourceRef(reference, /*names_container=*/false, at, errors);
    } else if (name == "fileKeyRef") {
      ValidateFileKeyRef(reference, at, pod, errors);
    }
  }
  if (source.empty()) {
    AddInvalid(errors, field, "",
               "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, "
               "`secretKeyRef` or `fileKeyRef`");
  } else if (!StringAt(variable, {"value"}).empty()) {
    AddInvalid(errors, field, "", "may not be specified when `value` is not empty");
  } else if (source.size() > 1) {
    AddInvalid(errors, field, "", "may not have more than one field specified at a time");
  }
}

void ValidateEnvFrom(const Json& source, const std::string& field, FieldErrors& errors) {
  const int sources = int{source.contains("configMapRef")} + int{source.contains("secretRef")};
  if (sources == 0) {
    AddInvalid(errors, field, "", "must specify one of: `configMapRef` or `secretRef`");
  } else if (sources > 1) {
    AddInvalid(errors, field, "", "may not have more than one field specified at a time");
  }
}

// The unit that the resource is counted in.
bool IsDivisor(std::string_view resource, const std::string& divisor) {
  if (divisor.empty() || divisor == "0" || divisor == "1") return true;
  if (resource.ends_with(".cpu")) return divisor == "1m";
  static constexpr std::string_view kUnits[] = {"1k",  "1M",  "1G",  "1T",  "1P",  "1E",
                                                "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei"};
  return std::find(std::begin(kUnits), std::end(kUnits), divisor) != std::end(kUnits);
}

}  // namespace

void ValidateFieldRef(const Json& reference, std::initializer_list<std::string_view> fields,
                      const std::string& field, FieldErrors& errors) {
  const std::string version = StringAt(reference, {"apiVersion"});
  const std::string asked = StringAt(reference, {"fieldPath"});
  const std::string at = field + ".fieldPath";
  if (asked.empty()) return AddRequired(errors, at);
  const auto refuse = [&](const std::string& why) {
    AddInvalid(errors, at, asked, "error converting fieldPath: " + why);
  };
  if (version != "v1") return refuse("unsupported pod version: " + version);
  std::string_view path = asked;
  std::string_view key;
  if (SplitSubscript(asked, path, key)) {
    if (path == "metadata.annotations") {
      const std::string lower = absl::AsciiStrToLower(absl::string_view(key.data(), key.size()));
      return AddComplaints(errors, field, lower, CheckQualifiedName(lower));
    }
    if (path == "metadata.labels")
      return AddComplaints(errors, field, key, CheckQualifiedName(key));
    return refuse("field label does not support subscript: " + asked);
  }
  if (!IsPodField(path)) return refuse("field label not supported: " + asked);
  if (path == "spec.host") path = "spec.nodeName";  // its name in v1's first days
  if (std::find(fields.begin(), fields.end(), path) == fields.end())
    AddNotSupported(errors, at, path, fields);
}

void ValidateResourceRef(const Json& reference, bool names_container, const std::string& field,
                         FieldErrors& errors) {
  const std::string resource = StringAt(reference, {"resource"});
  static const std::initializer_list<std::string_view> kResources = {
      "limits.cpu",   "limits.ephemeral-storage",   "limits.memory",
      "requests.cpu", "requests.ephemeral-storage", "requests.memory"};
  const bool huge =
      resource.starts_with("requests.hugepages-") || resource.starts_with("limits.hugepages-");
  const bool is_known = huge || std::ranges::count(kResources, resource) > 0;
  if (names_container && StringAt(reference, {"containerName"}).empty()) {
    AddRequired(errors, field + ".containerName");
  } else if (resource.empty()) {
    AddRequired(errors, field + ".resource");
  } else if (!is_known) {
    AddNotSupported(errors, field + ".resource", resource, kResources);
  }
  if (!is_known || IsDivisor(resource, StringAt(reference, {"divisor"}))) return;
  if (resource.ends_with(".cpu")) {
    AddInvalid(errors, field + ".divisor", resource,
               "only divisor's values 1m and 1 are supported with the cpu resource");
  } else {
    AddInvalid(errors, field + ".divisor", resource,
               "only divisor's values 1, 1k, 1M, 1G, 1T, 1P, 1E, 1Ki, 1Mi, 1Gi, 1Ti, 1Pi, 1Ei are "
               "supported with the " +
                   std::string(resource.ends_with(".memory") ? "memory"
                               : huge                        ? "hugepages"
                                                             : "local ephemeral storage") +
                   " resource");
  }
}

void ValidateEnvironment(const Json& container, const std::string& field, const PodContext& pod,
                         FieldErrors& errors) {
  const Json& env = At(container, {"env"});
  for (size_t i = 0; i < env.size(); ++i) {
    if (env[i].contains("valueFrom"))
      ValidateValueFrom(env[i], Indexed(field + ".env", i) + ".valueFrom", pod, errors);
  }
  for (const Json& source : At(container, {"envFrom"}))
    ValidateEnvFrom(source, field + ".envFrom", errors);
}

}  // namespace pintle::model
