// spec.resources of a pod: what its containers share (beside what each of them asks for).
#include <algorithm>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/resource_names.h"
#include "object/quantity.h"
#include "object/text.h"

namespace pintle::model {
namespace {

bool IsSharedResource(std::string_view name) {
  return name == "cpu" || name == "memory" || IsHugePages(name);
}

// What can be shared of container.resources[list].
Amounts SharedAmounts(const Json& container, const char* list) {
  Amounts amounts = ReadAmounts(At(container, {"resources", list}));
  std::erase_if(amounts, [](const auto& each) { return !IsSharedResource(each.first); });
  return amounts;
}

Amounts OfAllContainers(const Json& spec, const char* list) {
  return SumOfContainers(spec, [list](const Json& each) { return SharedAmounts(each, list); });
}

bool HasAmounts(const Json& resources) {
  return !At(resources, {"limits"}).empty() || !At(resources, {"requests"}).empty();
}

bool AllContainersLimit(const Json& spec, const std::string& resource) {
  for (const char* list : {"initContainers", "containers"}) {
    for (const Json& container : At(spec, {list})) {
      if (!At(container, {"resources", "limits"}).contains(resource)) return false;
    }
  }
  return true;
}

void CheckSharedNames(const Json& amounts, const std::string& field, FieldErrors& errors) {
  if (!amounts.is_object()) return;
  for (const auto& [name, value] : amounts.items()) {
    const std::string at = Keyed(field, name);
    const size_t before = errors.size();
    ValidateResourceName(name, at, errors);
    if (errors.size() == before && !IsSharedResource(name)) {
      AddNotSupported(errors, at, name, {"cpu", "hugepages-", "memory"});
    }
    ValidateResourceAmount(name, value, at, errors);
  }
}

// The pod has no less than its containers together. Limits may be overcommitted, except of pages.
void CheckSum(const Json& spec, const std::string& list, const std::string& field,
              FieldErrors& errors) {
  const Amounts sum = OfAllContainers(spec, list.c_str());
  for (const auto& [name, shared] : SharedAmounts(spec, list.c_str())) {
    const auto wanted = sum.find(name);
    if (wanted == sum.end() || !(shared < wanted->second) ||
        (list == "limits" && !IsHugePages(name)))
      continue;
    AddInvalid(errors, Keyed(StrCat(field, ".", list), name), shared.Canonical(),
               StrCat("must be greater than or equal to aggregate container ", list, " of ",
                      wanted->second.Canonical()));
  }
}

// No container may use more than the pod.
void CheckContainerLimits(const Json& spec, const std::string& field, FieldErrors& errors) {
  const Amounts most = SharedAmounts(spec, "limits");
  const Json& containers = At(spec, {"containers"});
  for (size_t i = 0; i < containers.size(); ++i) {
    for (const auto& [name, limit] : SharedAmounts(containers[i], "limits")) {
      const auto shared = most.find(name);
      if (shared == most.end() || !(shared->second < limit)) continue;
      AddInvalid(errors, Keyed(Indexed(field + ".containers", i), name) + ".limits",
                 limit.Canonical(),
                 "must be less than or equal to pod limits of " + shared->second.Canonical());
    }
  }
}

}  // namespace

void SetPodResourceDefaults(Json& spec) {
  const auto found = spec.find("resources");
  if (found == spec.end() || !found->is_object() || !HasAmounts(*found)) return;
  for (const auto& [name, amount] : OfAllContainers(spec, "limits")) {
    if (IsHugePages(name) && !At(*found, {"requests"}).contains(name))
      SetDefault(MakeObject(*found, "limits"), name.c_str(), amount.Canonical());
  }
  for (const auto& [name, amount] : OfAllContainers(spec, "requests")) {
    if (!IsHugePages(name))
      SetDefault(MakeObject(*found, "requests"), name.c_str(), amount.Canonical());
  }
  const Json limits = At(*found, {"limits"});
  for (const auto& [name, limit] : limits.items()) {
    if (IsSharedResource(name)) SetDefault(MakeObject(*found, "requests"), name.c_str(), limit);
  }
  const Amounts sums = OfAllContainers(spec, "limits");
  for (const auto& [name, request] : SharedAmounts(spec, "requests")) {
    const auto sum = sums.find(name);
    if (sum != sums.end() && AllContainersLimit(spec, name))
      SetDefault(MakeObject(*found, "limits"), name.c_str(),
                 std::max(request, sum->second).Canonical());
  }
}

void ValidatePodResources(const Json& spec, const std::string& field, const PodContext& pod,
                          FieldErrors& errors) {
  const Json& resources = At(spec, {"resources"});
  if (resources.is_null()) return;
  const std::string at = field + ".resources";
  if (StringAt(spec, {"os", "name"}) == "windows") {
    return AddForbidden(errors, at, "may not be set for a windows pod");
  }
  if (!At(resources, {"claims"}).empty()) {
    AddForbidden(errors, at + ".claims", "claims may not be set for Resources at pod-level");
  }
  CheckSharedNames(At(resources, {"limits"}), at + ".limits", errors);
  CheckSharedNames(At(resources, {"requests"}), at + ".requests", errors);
  ValidateRequestsWithinLimits(resources, at, errors);
  ValidateClaimNames(resources, at, pod, errors);
  for (const char* list : {"requests", "limits"}) CheckSum(spec, list, at, errors);
  CheckContainerLimits(spec, at, errors);
}

}  // namespace pintle::model
