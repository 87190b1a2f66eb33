#include <cstdint>
#include <set>
#include <string>

#include "absl/strings/ascii.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

void ValidateContainerPorts(const Json& container, const std::string& field, const PodContext& pod,
                            FieldErrors& errors) {
  if (!pod.host_network) return;
  const Json& ports = At(container, {"ports"});
  for (size_t i = 0; i < ports.size(); ++i) {
    const int64_t host_port = IntAt(ports[i], {"hostPort"});
    // A template's are filled in when a pod is made of it.
    if (host_port == IntAt(ports[i], {"containerPort"}) || (host_port == 0 && pod.is_template))
      continue;
    AddInvalid(errors, Indexed(field + ".ports", i) + ".hostPort", host_port,
               "must match `containerPort` when `hostNetwork` is true");
  }
}

// `taken`: "TCP/<host ip>/80" of the containers that run beside this one.
void ValidateHostPorts(const Json& container, const std::string& field,
                       std::set<std::string>& taken, FieldErrors& errors) {
  const Json& ports = At(container, {"ports"});
  for (size_t i = 0; i < ports.size(); ++i) {
    const int64_t number = IntAt(ports[i], {"hostPort"});
    if (number == 0) continue;
    const std::string place = StringAt(ports[i], {"protocol"}) + "/" +
                              StringAt(ports[i], {"hostIP"}) + "/" + std::to_string(number);
    if (!taken.insert(place).second) {
      AddDuplicate(errors, Indexed(field + ".ports", i) + ".hostPort", place);
    }
  }
}

void ValidateImage(const Json& container, const std::string& field, const PodContext& pod,
                   FieldErrors& errors) {
  const std::string image = StringAt(container, {"image"});
  if (!pod.is_template && absl::StripAsciiWhitespace(image) != image) {
    AddInvalid(errors, field + ".image", image, "must not have leading or trailing whitespace");
  }
}

void ValidateResizePolicy(const Json& container, const std::string& field, const PodContext& pod,
                          FieldErrors& errors) {
  const Json& policies = At(container, {"resizePolicy"});
  std::set<std::string> seen;
  for (size_t i = 0; i < policies.size(); ++i) {
    const std::string name = StringAt(policies[i], {"resourceName"});
    const std::string restart = StringAt(policies[i], {"restartPolicy"});
    if (!seen.insert(name).second) AddDuplicate(errors, Indexed(field, i), name);
    const auto require = [&](const std::string& value, const char* one, const char* other) {
      if (value.empty()) return AddRequired(errors, field);
      if (value != one && value != other) AddNotSupported(errors, field, value, {one, other});
    };
    require(name, "cpu", "memory");
    require(restart, "NotRequired", "RestartContainer");
    if (pod.restart_policy == "Never" && restart != "NotRequired")
      AddInvalid(errors, field, restart,
                 "must be 'NotRequired' when pod `restartPolicy` is 'Never'");
  }
}

void ValidateContainerRestart(const Json& container, const std::string& field,
                              FieldErrors& errors) {
  if (container.contains("restartPolicyRules") && !container.contains("restartPolicy"))
    AddRequired(errors, field + ".restartPolicy",
                "must specify restartPolicy when restart rules are used");
}

// What every container has, of whatever sort.
void ValidateContainer(const Json& container, const std::string& field, PodContext& pod,
                       FieldErrors& errors) {
  const std::string name = StringAt(container, {"name"});
  if (!name.empty() && !pod.container_names.insert(name).second)
    AddDuplicate(errors, field + ".name", name);
  ValidateImage(container, field, pod, errors);
  ValidateEnvironment(container, field, pod, errors);
  ValidateMounts(container, field, pod, errors);
  ValidateResources(At(container, {"resources"}), field + ".resources", pod, errors);
  ValidateResizePolicy(container, field + ".resizePolicy", pod, errors);
  ValidateContainerSecurity(container, field, pod, errors);
}

// Init containers run one after the other, but for those that are started again: sidecars.
void ValidateInitContainer(const Json& container, const std::string& field, PodContext& pod,
                           FieldErrors& errors) {
  ValidateContainer(container, field, pod, errors);
  ValidateContainerRestart(container, field, errors);
  std::set<std::string> host_ports;
  // Upstream reports these for the first init container.
  ValidateHostPorts(container, Indexed(field.substr(0, field.rfind('[')), 0), host_ports, errors);
  if (StringAt(container, {"restartPolicy"}) == "Always")
    return ValidateLifecycleAndProbes(container, field, pod, errors);
  for (const char* name : {"lifecycle", "livenessProbe", "readinessProbe", "startupProbe"}) {
    if (At(container, {name}).is_null()) continue;
    AddForbidden(errors, field + "." + name,
                 "may not be set for init containers without restartPolicy=Always");
  }
  const Json& policies = At(container, {"resizePolicy"});
  for (size_t i = 0; i < policies.size(); ++i) {
    if (const Json& restart = At(policies[i], {"restartPolicy"}); restart == "RestartContainer")
      AddInvalid(errors, Indexed(field + ".resizePolicy", i) + ".restartPolicy", restart,
                 "must not be set to 'RestartContainer' for non-sidecar initContainers");
  }
}

// `targets`: the names of the pod's other containers.
void ValidateEphemeralContainer(const Json& container, const std::string& field,
                                const std::set<std::string>& targets, PodContext& pod,
                                FieldErrors& errors) {
  ValidateContainer(container, field, pod, errors);
  const std::string target = StringAt(container, {"targetContainerName"});
  if (!target.empty() && !targets.contains(target))
    AddNotFound(errors, field + ".targetContainerName", target);
  const auto forbid = [&](const std::string& at) {
    AddForbidden(errors, at, "cannot be set for an Ephemeral Container");
  };
  for (const char* name : {"ports", "resources", "resizePolicy", "restartPolicyRules"}) {
    if (!SemanticEqual(At(container, {name}), Json())) forbid(field + "." + name);
  }
  for (const char* name :
       {"livenessProbe", "readinessProbe", "startupProbe", "lifecycle", "restartPolicy"}) {
    if (!At(container, {name}).is_null()) forbid(field + "." + name);
  }
  const Json& mounts = At(container, {"volumeMounts"});
  for (size_t i = 0; i < mounts.size(); ++i) {
    for (const char* name : {"subPath", "subPathExpr"}) {
      if (!StringAt(mounts[i], {name}).empty())
        forbid(Indexed(field + ".volumeMounts", i) + "." + name);
    }
  }
}

}  // namespace

void ValidateContainers(const Json& spec, const std::string& field, PodContext& pod,
                        FieldErrors& errors) {
  const Json& containers = At(spec, {"containers"});
  for (size_t i = 0; i < containers.size(); ++i) {
    const std::string at = Indexed(field + ".containers", i);
    ValidateContainer(containers[i], at, pod, errors);
    ValidateContainerPorts(containers[i], at, pod, errors);
    ValidateLifecycleAndProbes(containers[i], at, pod, errors);
    ValidateContainerRestart(containers[i], at, errors);
  }
  std::set<std::string> host_ports;
  for (size_t i = 0; i < containers.size(); ++i) {
    ValidateHostPorts(containers[i], Indexed(field + ".containers", i), host_ports, errors);
  }
  const Json& init_containers = At(spec, {"initContainers"});
  for (size_t i = 0; i < init_containers.size(); ++i) {
    ValidateInitContainer(init_containers[i], Indexed(field + ".initContainers", i), pod, errors);
  }
  const Json& ephemeral = At(spec, {"ephemeralContainers"});
  if (ephemeral.empty()) return;
  const std::set<std::string> targets = pod.container_names;
  for (size_t i = 0; i < ephemeral.size(); ++i) {
    ValidateEphemeralContainer(ephemeral[i], Indexed(field + ".ephemeralContainers", i), targets,
                               pod, errors);
  }
}

}  // namespace pintle::model
