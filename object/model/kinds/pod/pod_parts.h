// Checks of the parts of a pod spec; pod_spec_validation.cc calls them in upstream's order.
// Rules of single fields are in the schema (../rule_walker.h).
// Source: kube-apiserver 1.34, pkg/apis/core/validation. Pure; any thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/resource.h"

namespace pintle::model {

// What the checks of one part need to know about the pod around it.
struct PodContext {
  bool is_template = false;
  std::string name;                    // empty for a template
  bool lacks_service_account = false;  // false for a template
  bool host_network = false;
  bool host_users = true;
  std::string restart_policy;
  std::optional<int64_t> grace_period;
  std::map<std::string, std::string> volumes;  // name → source, "configMap"
  std::set<std::string> claims;                // names of spec.resourceClaims
  std::set<std::string> container_names;       // seen so far: all containers share them
};

// Calls `visit` with each container of any sort, and its path.
template <typename Visit>
void ForEachContainer(const Json& spec, const std::string& field, Visit visit) {
  for (const char* list : {"initContainers", "containers", "ephemeralContainers"}) {
    const Json& containers = At(spec, {list});
    for (size_t i = 0; i < containers.size(); ++i)
      visit(containers[i], Indexed(field + "." + list, i));
  }
}

// Fills in pod.volumes with those that are fine.
void ValidateVolumes(const Json& spec, const std::string& field, PodContext& pod,
                     FieldErrors& errors);  // pod_volumes.cc
void ValidateContainers(const Json& spec, const std::string& field, PodContext& pod,
                        FieldErrors& errors);  // container_validation.cc
void ValidateEnvironment(const Json& container, const std::string& field, const PodContext& pod,
                         FieldErrors& errors);  // container_environment.cc
void ValidateLifecycleAndProbes(const Json& container, const std::string& field,
                                const PodContext& pod, FieldErrors& errors);  // container_probes.cc
void ValidateMounts(const Json& container, const std::string& field, const PodContext& pod,
                    FieldErrors& errors);  // container_mounts.cc
void ValidateResources(const Json& resources, const std::string& field, const PodContext& pod,
                       FieldErrors& errors);  // container_resources.cc
void ValidateClaimNames(const Json& resources, const std::string& field, const PodContext& pod,
                        FieldErrors& errors);
void ValidateRequestsWithinLimits(const Json& resources, const std::string& field,
                                  FieldErrors& errors);
// What all containers of a pod share.
// For a new pod, once admission has added its containers.
void SetPodResourceDefaults(Json& spec);  // pod_resources.cc
void ValidatePodResources(const Json& spec, const std::string& field, const PodContext& pod,
                          FieldErrors& errors);

// Of the pod, and of one container.
void ValidatePodSecurity(const Json& spec, const std::string& field,
                         FieldErrors& errors);  // security_validation.cc
void ValidateContainerSecurity(const Json& container, const std::string& field,
                               const PodContext& pod, FieldErrors& errors);
void ValidateOperatingSystem(const Json& spec, const std::string& field, FieldErrors& errors);
void ValidateHostProcess(const Json& spec, const std::string& field, FieldErrors& errors);
// Of either's securityContext.
void ValidateWindowsOptions(const Json& context, const std::string& field,
                            FieldErrors& errors);  // windows_options.cc

void ValidateAffinityRules(const Json& spec, const std::string& field,
                           FieldErrors& errors);  // pod_affinity.cc
void ValidateTopologySpread(const Json& spec, const std::string& field, FieldErrors& errors);

// What a downward API reads: a field of the pod, or a resource of a container.
void ValidateFieldRef(const Json& reference, std::initializer_list<std::string_view> fields,
                      const std::string& field, FieldErrors& errors);  // container_environment.cc
void ValidateResourceRef(const Json& reference, bool names_container, const std::string& field,
                         FieldErrors& errors);

// What a volume may be made of.
struct VolumeSource {
  const char* name;
  void (*validate)(const Json& source, const std::string& field, FieldErrors& errors) = nullptr;
  const char* path = nullptr;  // how errors call it, when not by its name
};
// Exactly one of the sources is there, and fine. Its name; empty when there is none.
std::string ValidateVolumeSource(const Json& volume, std::span<const VolumeSource> kinds,
                                 const std::string& field, FieldErrors& errors);

// Terms on labels and fields of nodes.
void ValidateNodeSelector(const Json& selector, const std::string& field,
                          FieldErrors& errors);  // pod_affinity.cc
void ValidateTolerations(const Json& tolerations, const std::string& field,
                         FieldErrors& errors);  // pod_spec_validation.cc

// A claim for storage, as in volumeClaimTemplates and ephemeral volumes.
void SetClaimDefaults(Json& claim);
void ValidateClaimSpec(const Json& spec, const std::string& field, FieldErrors& errors);

}  // namespace pintle::model
