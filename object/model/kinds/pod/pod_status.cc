// Rules for a change of a pod's status.
#include <algorithm>
#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"

namespace pintle::model {
namespace {

void ValidateConditionTypes(const Json& conditions, FieldErrors& errors) {
  for (size_t i = 0; i < conditions.size(); ++i) {
    const std::string type = StringAt(conditions[i], {"type"});
    if (const Complaints complaints = CheckQualifiedName(type); !complaints.empty())
      AddComplaints(errors, Indexed("status.conditions", i) + ".Type", type, complaints);
  }
}

void ValidateClaimStatuses(const Json& pod, FieldErrors& errors) {
  const Json& statuses = At(pod, {"status", "resourceClaimStatuses"});
  if (statuses.empty()) return;
  const std::set<std::string> claims = ValuesOf(At(pod, {"spec", "resourceClaims"}), "name");
  for (size_t i = 0; i < statuses.size(); ++i) {
    if (const std::string name = StringAt(statuses[i], {"name"}); !claims.contains(name))
      AddInvalid(errors, Indexed("status.resourceClaimStatuses", i) + ".name", name,
                 "must match the name of an entry in `spec.resourceClaims`");
  }
}

// Null: there is none.
const Json* FindContainer(const Json& pod, const char* list, const Json& name) {
  for (const Json& container : At(pod, {"spec", list})) {
    if (At(container, {"name"}) == name) return &container;
  }
  return nullptr;
}

void ValidateExtendedClaimStatus(const Json& pod, FieldErrors& errors) {
  const std::string field = "status.extendedResourceClaimStatus";
  const Json& mappings = At(pod, {"status", "extendedResourceClaimStatus", "requestMappings"});
  std::set<Json> seen;
  for (size_t i = 0; i < mappings.size(); ++i) {
    const std::string at = Indexed(field + ".requestMappings", i);
    const Json name = StringAt(mappings[i], {"containerName"});
    const std::string resource = StringAt(mappings[i], {"resourceName"});
    const std::string request = StringAt(mappings[i], {"requestName"});
    const Json* container = FindContainer(pod, "containers", name);
    if (container == nullptr) container = FindContainer(pod, "initContainers", name);
    if (container == nullptr) {
      AddInvalid(
          errors, at + ".containerName", name,
          "must match the name of an entry in spec.initContainers.name or spec.containers.name");
    } else if (!At(*container, {"resources", "requests"}).contains(resource)) {
      AddInvalid(errors, at + ".resourceName", resource,
                 "must match the extended resource name of an entry in "
                 "spec.initContainers.resources.requests or spec.containers.resources.requests");
    }
    AddComplaints(errors, field + ".requestName", request, CheckDns1123Label(request));
    if (seen.insert(mappings[i]).second) continue;
    for (const char* member : {"containerName", "resourceName", "requestName"})
      AddDuplicate(errors, at + "." + member, At(mappings[i], {member}));
  }
}

void ValidateAllocatedResource(const Json& container, const std::string& name,
                               const std::string& field, FieldErrors& errors) {
  if (!name.starts_with("claim:")) {
    if (!At(container, {"resources", "requests"}).contains(name))
      AddInvalid(errors, field, name, "must match one of the container's resource requests");
    return;
  }
  for (const Json& claim : At(container, {"resources", "claims"})) {
    const std::string request = StringAt(claim, {"request"});
    if (name == "claim:" + StringAt(claim, {"name"}) + (request.empty() ? "" : "/") + request)
      return;
  }
  AddInvalid(errors, field, name,
             "must match one of the container's resource claims in a format "
             "'claim:<claimName>/<request>' or 'claim:<claimName>' if request is empty");
}

void ValidateAllocatedResources(const Json& pod, const Json& old, const char* statuses_name,
                                const char* list, FieldErrors& errors) {
  const Json& statuses = At(pod, {"status", statuses_name});
  const Json& before = At(old, {"status", statuses_name});
  for (size_t i = 0; i < statuses.size(); ++i) {
    const Json& resources = At(statuses[i], {"allocatedResourcesStatus"});
    if (resources.empty() ||
        (i < before.size() && resources == At(before[i], {"allocatedResourcesStatus"})))
      continue;
    const Json* container = FindContainer(pod, list, At(statuses[i], {"name"}));
    const std::string field =
        Indexed(std::string("status.") + statuses_name, i) + ".allocatedResourcesStatus";
    for (size_t j = 0; container != nullptr && j < resources.size(); ++j)
      ValidateAllocatedResource(*container, StringAt(resources[j], {"name"}),
                                Indexed(field, j) + ".name", errors);
  }
}

bool RestartsAfterExit(const Json& spec, const Json& container, const Json& exit_code) {
  for (const Json& rule : At(container, {"restartPolicyRules"})) {
    const Json& codes = At(rule, {"exitCodes", "values"});
    const bool is_listed = std::find(codes.begin(), codes.end(), exit_code) != codes.end();
    if (is_listed == (At(rule, {"exitCodes", "operator"}) == "In")) return true;
  }
  const Json& policy =
      At(container.contains("restartPolicy") ? container : spec, {"restartPolicy"});
  return policy == "OnFailure" ? exit_code != 0 : policy != "Never";
}

bool MayRestartAsWhole(const Json& spec) {
  bool found = false;
  ForEachContainer(spec, "", [&](const Json& container, const std::string&) {
    found |=
        ValuesOf(At(container, {"restartPolicyRules"}), "action").contains("RestartAllContainers");
  });
  return found;
}

// A container that has ended for good stays terminated.
void ValidateTransitions(const Json& pod, const Json& old, const char* statuses,
                         std::string_view list, FieldErrors& errors) {
  const Json& before = At(old, {"status", statuses});
  std::map<std::string, size_t> ended, revived;  // with their places in `before`
  for (size_t i = 0; i < before.size(); ++i) {
    if (At(before[i], {"state"}).contains("terminated")) ended[StringAt(before[i], {"name"})] = i;
  }
  if (ended.empty()) return;
  for (const Json& status : At(pod, {"status", statuses})) {
    if (!At(status, {"state"}).contains("terminated"))
      revived.insert(ended.extract(StringAt(status, {"name"})));
  }
  if (!revived.empty() && list != "ephemeralContainers") {
    const Json& spec = At(old, {"spec"});
    if (MayRestartAsWhole(spec)) return;
    for (const Json& container : At(spec, {list})) {
      const auto found = revived.find(StringAt(container, {"name"}));
      if (found != revived.end() &&
          RestartsAfterExit(spec, container,
                            IntAt(before[found->second], {"state", "terminated", "exitCode"})))
        revived.erase(found);
    }
  }
  for (const auto& [name, i] : revived)
    AddForbidden(errors, StrCat("status.", statuses, "[", i, "].state"),
                 "may not be transitioned to non-terminated state");
}

void ValidateContainerStatuses(const Json& pod, const Json& old, const char* name, const char* list,
                               FieldErrors& errors) {
  const Json& statuses = At(pod, {"status", name});
  if (statuses.empty()) return;
  const bool is_ephemeral = std::string_view(list) == "ephemeralContainers";
  ValidateTransitions(pod, old, name, list, errors);
  if (!is_ephemeral) ValidateAllocatedResources(pod, old, name, list, errors);
  for (size_t i = 0; i < statuses.size(); ++i) {
    if (is_ephemeral && statuses[i].contains("allocatedResourcesStatus"))
      AddForbidden(errors, StrCat("status.", name, "[", i, "].allocatedResourcesStatus"),
                   "must not be specified in container status");
    if (At(statuses[i], {"user"}).contains("linux") && At(pod, {"spec", "os", "name"}) == "windows")
      AddForbidden(errors, StrCat("status.", name, "[", i, "].user.linux"),
                   "cannot be set for a windows pod");
  }
}

}  // namespace

void ValidatePodStatusUpdate(const Json& pod, const Json& old, FieldErrors& errors) {
  const Json& status = At(pod, {"status"});
  const Json& before = At(old, {"status"});
  if (At(status, {"conditions"}) != At(before, {"conditions"}))
    ValidateConditionTypes(At(status, {"conditions"}), errors);
  if (const Json& qos = At(before, {"qosClass"}); !qos.is_null() && qos != At(status, {"qosClass"}))
    AddInvalid(errors, "status.qosClass", At(status, {"qosClass"}), "field is immutable");
  const Json& nominated = At(status, {"nominatedNodeName"});
  if (!nominated.is_null() && nominated != At(before, {"nominatedNodeName"}) &&
      !At(old, {"spec", "nodeName"}).is_null())
    AddForbidden(errors, "status.nominatedNodeName",
                 "may not be set on pods that are already bound to a node");
  if (At(status, {"resourceClaimStatuses"}) != At(before, {"resourceClaimStatuses"}))
    ValidateClaimStatuses(pod, errors);
  if (At(status, {"extendedResourceClaimStatus"}) != At(before, {"extendedResourceClaimStatus"}))
    ValidateExtendedClaimStatus(pod, errors);
  ValidateContainerStatuses(pod, old, "containerStatuses", "containers", errors);
  ValidateContainerStatuses(pod, old, "initContainerStatuses", "initContainers", errors);
  ValidateContainerStatuses(pod, old, "ephemeralContainerStatuses", "ephemeralContainers", errors);
}

}  // namespace pintle::model
