#include "object/model/kinds/pod/pod_annotations.h"

#include <algorithm>
#include <set>
#include <utility>

#include "object/model/codec/decode.h"
#include "object/model/kinds/file_paths.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/rule_walker.h"
#include "object/model/kinds/warnings.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr const char* kAppArmorAnnotation = "container.apparmor.security.beta.kubernetes.io/";
constexpr const char* kSeccompOfContainer = "container.seccomp.security.alpha.kubernetes.io/";
constexpr const char* kSeccompOfPod = "seccomp.security.alpha.kubernetes.io/pod";
constexpr const char* kAnnotatedTolerations = "scheduler.alpha.kubernetes.io/tolerations";

// Few pods have one, so most need no search for each container's key.
bool HasAlphaOrBetaKey(const Json& annotations) {
  const auto items = annotations.items();
  return std::any_of(items.begin(), items.end(), [](const auto& each) {
    return Contains(each.key(), ".alpha.") || Contains(each.key(), ".beta.");
  });
}

// The field for an annotation's value. Null: it names no profile.
Json AnnotatedProfile(const Json& value, bool is_seccomp) {
  constexpr std::string_view kLocalhost = "localhost/";
  const std::string text = StringAt(value, {});
  if (text == "unconfined") return {{"type", "Unconfined"}};
  if (text == "runtime/default" || (is_seccomp && text == "docker/default"))
    return {{"type", "RuntimeDefault"}};
  if (!text.starts_with(kLocalhost)) return nullptr;
  return {{"type", "Localhost"}, {"localhostProfile", text.substr(kLocalhost.size())}};
}

bool IsDeletionCost(const std::string& text) {
  int64_t cost = 0;
  return text == "0" || (ParseInteger(text, cost) && text[0] != '0' && text[0] != '+' &&
                         std::in_range<int32_t>(cost));
}

void ValidateAnnotatedTolerations(const std::string& text, const std::string& field,
                                  FieldErrors& errors) {
  StrictProblems ignored;
  absl::StatusOr<Json> parsed = ParseJsonBody(text, &ignored);
  Json spec = {{"tolerations", parsed.value_or(Json())}};
  absl::Status status = parsed.status();
  status.Update(DecodeObject(*BuiltInSchema().Find("io.k8s.api.core.v1.PodSpec"), spec, nullptr));
  if (!status.ok())
    return AddInvalid(errors, field, kAnnotatedTolerations, std::string(status.message()));
  const Json& tolerations = At(spec, {"tolerations"});
  const std::string at = field + "." + kAnnotatedTolerations;
  for (size_t i = 0; i < tolerations.size(); ++i)
    ValidateFields("io.k8s.api.core.v1.Toleration", tolerations[i], Indexed(at, i), errors);
  ValidateTolerations(tolerations, at, errors);
}

// `field`: the path of the spec or the container.
void CompareWithAnnotation(const Json& profile, const Json& annotation, bool is_seccomp,
                           const std::string& field, FieldErrors& errors) {
  if (profile.is_null() || annotation.is_null()) return;
  const Json annotated = AnnotatedProfile(annotation, is_seccomp);
  const bool same_type = At(annotated, {"type"}) == At(profile, {"type"});
  if (same_type && (At(profile, {"type"}) != "Localhost" || annotated == profile)) return;
  AddForbidden(errors,
               StrCat(field, ".securityContext.", is_seccomp ? "seccompProfile" : "appArmorProfile",
                      same_type ? ".localhostProfile" : ".type"),
               StrCat(is_seccomp ? "seccomp" : "apparmor", same_type ? " profile" : " type",
                      " in annotation and field must match"));
}

}  // namespace

void DropInitContainerAnnotations(Json& pod) {
  if (At(pod, {"metadata", "annotations"}).empty()) return;
  for (const char* key :
       {"pod.alpha.kubernetes.io/init-containers", "pod.beta.kubernetes.io/init-containers",
        "pod.alpha.kubernetes.io/init-container-statuses",
        "pod.beta.kubernetes.io/init-container-statuses"}) {
    if (At(pod, {"metadata", "annotations", key}).is_null()) continue;
    Json& metadata = pod["metadata"];
    metadata["annotations"].erase(key);
    if (metadata["annotations"].empty()) metadata.erase("annotations");
  }
}

void CopyAppArmorAnnotations(Json& pod) {
  const Json& annotations = At(pod, {"metadata", "annotations"});
  Json& spec = pod["spec"];
  if (!HasAlphaOrBetaKey(annotations) || StringAt(spec, {"os", "name"}) == "windows") return;
  for (const char* list : {"initContainers", "containers"}) {
    ForEach(spec, list, [&](Json& container) {
      const Json profile =
          AnnotatedProfile(At(annotations, {kAppArmorAnnotation + StringAt(container, {"name"})}),
                           /*is_seccomp=*/false);
      // The field takes fewer names than the annotation.
      const std::string name = StringAt(profile, {"localhostProfile"});
      if (profile.size() > 1 && (name.empty() || Trim(name) != name || name.size() > 4095)) return;
      if (profile.is_null() || profile == At(spec, {"securityContext", "appArmorProfile"})) return;
      SetDefault(MakeObject(container, "securityContext"), "appArmorProfile", profile);
    });
  }
}

void ValidatePodAnnotations(const Json& pod, const std::string& field, FieldErrors& errors) {
  std::set<std::string> container_keys;  // filled when it is needed
  for (const auto& [key, value] : At(pod, {"metadata", "annotations"}).items()) {
    if (key == kMirrorAnnotation && StringAt(pod, {"spec", "nodeName"}).empty()) {
      AddInvalid(errors, Keyed(field, key), value,
                 "must set spec.nodeName if mirror pod annotation is set");
    } else if (key == kAnnotatedTolerations && value != "") {
      ValidateAnnotatedTolerations(StringAt(value, {}), field, errors);
    } else if (key == "controller.kubernetes.io/pod-deletion-cost" &&
               !IsDeletionCost(StringAt(value, {}))) {
      AddInvalid(errors, Keyed(field, key), value, "must be a 32bit integer");
    } else if (key == kSeccompOfPod || key.starts_with(kSeccompOfContainer)) {
      const Json profile = AnnotatedProfile(value, /*is_seccomp=*/true);
      const std::string at = StrCat(field, ".", key);
      if (profile.is_null()) AddInvalid(errors, at, value, "must be a valid seccomp profile");
      ValidateDescendingPath(StringAt(profile, {"localhostProfile"}), at, errors);
    } else if (key.starts_with(kAppArmorAnnotation)) {
      if (container_keys.empty())
        ForEachContainer(At(pod, {"spec"}), "", [&](const Json& container, const std::string&) {
          container_keys.insert(kAppArmorAnnotation + StringAt(container, {"name"}));
        });
      if (!container_keys.contains(key))
        AddInvalid(errors, Keyed(field, key), key.substr(key.find('/') + 1), "container not found");
      if (value != "" && AnnotatedProfile(value, /*is_seccomp=*/false).is_null())
        AddInvalid(errors, Keyed(field, key), value,
                   "invalid AppArmor profile name: " + Quoted(StringAt(value, {})));
    }
  }
}

void ValidateAnnotatedProfiles(const Json& pod, const std::string& prefix, FieldErrors& errors) {
  const Json& annotations = At(pod, {"metadata", "annotations"});
  const Json& spec = At(pod, {"spec"});
  if (!HasAlphaOrBetaKey(annotations)) return;
  CompareWithAnnotation(At(spec, {"securityContext", "seccompProfile"}),
                        At(annotations, {kSeccompOfPod}), /*is_seccomp=*/true, prefix + "spec",
                        errors);
  ForEachContainer(spec, prefix + "spec", [&](const Json& container, const std::string& at) {
    const std::string name = StringAt(container, {"name"});
    CompareWithAnnotation(At(container, {"securityContext", "seccompProfile"}),
                          At(annotations, {kSeccompOfContainer + name}), /*is_seccomp=*/true, at,
                          errors);
    if (At(spec, {"os", "name"}) == "windows") return;
    const Json& own = At(container, {"securityContext", "appArmorProfile"});
    CompareWithAnnotation(own.is_null() ? At(spec, {"securityContext", "appArmorProfile"}) : own,
                          At(annotations, {kAppArmorAnnotation + name}), /*is_seccomp=*/false, at,
                          errors);
  });
}

void ValidatePodAnnotationsUpdate(const Json& pod, const Json& old, FieldErrors& errors) {
  const auto forbid = [&](const std::string& key, const std::string& change) {
    const bool is_mirror = key == kMirrorAnnotation;
    if (!is_mirror && !key.starts_with(kAppArmorAnnotation)) return;
    AddForbidden(
        errors, Keyed("metadata.annotations", key),
        "may not " + change + (is_mirror ? " mirror pod annotation" : " AppArmor annotations"));
  };
  const Json& before = At(old, {"metadata", "annotations"});
  const Json& after = At(pod, {"metadata", "annotations"});
  for (const auto& [key, value] : before.items()) {
    if (At(after, {key}) != value) forbid(key, "remove or update");
  }
  for (const auto& [key, value] : after.items()) {
    if (!before.contains(key)) forbid(key, "add");
  }
}

void WarnOfIgnoredAnnotations(const Json& pod, const std::string& prefix, Warnings& warnings) {
  const Json& annotations = At(pod, {"metadata", "annotations"});
  if (!HasAlphaOrBetaKey(annotations)) return;
  const auto warn = [&](std::string_view key, const char* since, const char* field) {
    if (At(annotations, {key}).is_null()) return;
    AddWarning(warnings, Keyed(prefix + "metadata.annotations", key),
               StrCat("non-functional in ", since, "+; use the ", Quoted(field), " field instead"));
  };
  warn("scheduler.alpha.kubernetes.io/critical-pod", "v1.16", "priorityClassName");
  warn("security.alpha.kubernetes.io/sysctls", "v1.11", "sysctls");
  warn("security.alpha.kubernetes.io/unsafe-sysctls", "v1.11", "sysctls");
  if (At(pod, {"spec", "securityContext", "seccompProfile"}).is_null())
    warn(kSeccompOfPod, "v1.27", "seccompProfile");
  ForEachContainer(At(pod, {"spec"}), "", [&](const Json& container, const std::string&) {
    if (At(container, {"securityContext", "seccompProfile"}).is_null())
      warn(kSeccompOfContainer + StringAt(container, {"name"}), "v1.27", "seccompProfile");
  });
}

void WarnOfAppArmorAnnotations(const Json& pod, const std::string& prefix, Warnings& warnings) {
  const Json& annotations = At(pod, {"metadata", "annotations"});
  if (!HasAlphaOrBetaKey(annotations) ||
      (prefix.empty() && At(pod, {"spec", "os", "name"}) == "windows"))
    return;
  const Json& shared = At(pod, {"spec", "securityContext", "appArmorProfile"});
  ForEachContainer(At(pod, {"spec"}), "", [&](const Json& container, const std::string&) {
    const std::string key = kAppArmorAnnotation + StringAt(container, {"name"});
    const Json& value = At(annotations, {key});
    if (value.is_null() || At(container, {"securityContext"}).contains("appArmorProfile") ||
        (!shared.is_null() && shared == AnnotatedProfile(value, /*is_seccomp=*/false)))
      return;
    AddWarning(warnings, Keyed(prefix + "metadata.annotations", key),
               R"(deprecated since v1.30; use the "appArmorProfile" field instead)");
  });
}

}  // namespace pintle::model
