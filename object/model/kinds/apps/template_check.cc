#include "object/model/kinds/apps/template_check.h"

#include <algorithm>
#include <set>

#include "object/model/document/path.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// With the labels that its controller adds to pods, which matchLabelKeys may name.
constexpr struct TemplateKind {
  std::string_view kind, labels{};
} kTemplateKinds[] = {
    {"CronJob"},
    {"DaemonSet", "controller-revision-hash pod-template-generation"},
    {"Deployment", "pod-template-hash"},
    {"Job"},
    {"PodTemplate"},
    {"ReplicaSet"},
    {"ReplicationController"},
    {"ResourceClaimTemplate"},
    {"StatefulSet",
     "controller-revision-hash statefulset.kubernetes.io/pod-name apps.kubernetes.io/pod-index"}};

// Validates a create, and then what that object would create.
void TryCreateFrom(const Json& source, std::string_view group, std::string_view kind,
                   const std::string& name, std::vector<std::string>& problems) {
  const Resource& resource = *FindResourceByKind(group, "v1", kind);
  Json object = {{"metadata", {{"name", name}, {"uid", "0"}}},
                 {"spec", source.contains("spec") ? source["spec"] : Json::object()}};
  for (const char* member : {"labels", "annotations", "finalizers"}) {
    const Json& value = At(source, {"metadata", member});
    if (!value.is_null()) object["metadata"][member] = value;
  }
  resource.set_defaults(object);
  if (kind == "Pod") SetDefault(object["spec"], "serviceAccountName", "default");
  resource.prepare_for_create(object, absl::UnixEpoch());
  FieldErrors errors;
  ValidateObjectMeta(object, resource, errors);
  resource.validate(object, nullptr, errors);
  for (const FieldError& error : errors)
    problems.push_back(StrCat(kind, ": ", error.field, ": ", error.message));
  if (!errors.empty()) return;
  for (std::string& each : TemplateProblems(resource, object)) problems.push_back(std::move(each));
}

bool CreatesNothingMore(std::string_view kind, const Json& object) {
  if (At(object, {"metadata"}).contains("deletionTimestamp")) return true;
  if (kind == "Job") return HasCondition(object, "Complete") || HasCondition(object, "Failed");
  return kind == "ReplicaSet" && At(object, {"spec", "replicas"}) == 0 &&
         At(object, {"metadata"}).contains("ownerReferences");
}

}  // namespace

Json StatefulPodTemplate(const Json& set) {
  Json pod = At(set, {"spec", "template"});
  Json& spec = MakeObject(pod, "spec");
  spec.erase("hostname");
  spec.erase("subdomain");
  Json volumes = Json::array();
  std::set<std::string> claims;
  for (const Json& claim : At(set, {"spec", "volumeClaimTemplates"})) {
    if (const std::string name = StringAt(claim, {"metadata", "name"}); claims.insert(name).second)
      volumes.push_back({{"name", name}, {"persistentVolumeClaim", {{"claimName", name}}}});
  }
  for (const Json& volume : At(spec, {"volumes"})) {
    if (!claims.contains(StringAt(volume, {"name"}))) volumes.push_back(volume);
  }
  spec["volumes"] = std::move(volumes);
  return pod;
}

bool HasTemplates(const Resource& resource) {
  return resource.version == "v1" &&
         std::ranges::count(kTemplateKinds, resource.kind, &TemplateKind::kind) > 0;
}

std::vector<std::string> TemplateProblems(const Resource& resource, const Json& object) {
  const std::string& kind = resource.kind;
  std::vector<std::string> problems;
  if (!HasTemplates(resource) || CreatesNothingMore(kind, object)) return problems;
  const Json& spec = At(object, {"spec"});
  const std::string own_name = StringAt(object, {"metadata", "name"});
  const std::string name =
      kind == "StatefulSet" || kind == "CronJob" ? own_name + "-0" : "generated";
  Json pod = kind == "StatefulSet" ? StatefulPodTemplate(object)
                                   : At(kind == "PodTemplate" ? object : spec, {"template"});
  for (const std::string_view label :
       Split(std::ranges::find(kTemplateKinds, kind, &TemplateKind::kind)->labels, ' ')) {
    if (!label.empty())
      SetDefault(MakeObject(MakeObject(pod, "metadata"), "labels"), std::string(label).c_str(),
                 "0");
  }
  if (kind == "StatefulSet") pod["spec"]["hostname"] = name;
  if (!StringAt(spec, {"serviceName"}).empty()) pod["spec"]["subdomain"] = spec["serviceName"];

  if (kind == "CronJob") {
    TryCreateFrom(At(spec, {"jobTemplate"}), "batch", "Job", name, problems);
  } else if (kind == "Deployment") {
    TryCreateFrom({{"spec", {{"selector", At(spec, {"selector"})}, {"template", pod}}}}, "apps",
                  "ReplicaSet", name, problems);
  } else if (kind == "ResourceClaimTemplate") {
    TryCreateFrom(spec, resource.group, "ResourceClaim", name, problems);
  } else {
    TryCreateFrom(pod, "", "Pod", name, problems);
  }
  for (const Json& claim : At(spec, {"volumeClaimTemplates"}))
    TryCreateFrom(claim, "", "PersistentVolumeClaim", name, problems);
  return problems;
}

}  // namespace pintle::model
