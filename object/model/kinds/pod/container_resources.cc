#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/resource_names.h"
#include "object/quantity.h"
#include "object/text.h"

namespace pintle::model {
namespace {

void ValidateResourceList(const Json& list, const std::string& field, FieldErrors& errors) {
  if (!list.is_object()) return;
  for (const auto& [name, value] : list.items()) {
    const std::string at = Keyed(field, name);
    ValidateContainerResourceName(name, at, errors);
    ValidateResourceAmount(name, value, at, errors);
  }
}

void CompareWithLimit(const std::string& name, const Json& request, const Json& limits,
                      const std::string& field, FieldErrors& errors) {
  const bool overcommits = IsNativeResource(name) && !IsHugePages(name);
  const Json& limit = At(limits, {name});
  if (!limit.is_string()) {
    if (!overcommits) {
      AddRequired(errors, field + ".limits", "Limit must be set for non overcommitable resources");
    }
    return;
  }
  const absl::StatusOr<Quantity> most = Quantity::Parse(limit.get_ref<const std::string&>());
  const absl::StatusOr<Quantity> wanted = Quantity::Parse(request.get_ref<const std::string&>());
  if (!most.ok() || !wanted.ok() || *most == *wanted) return;
  const std::string what = name + " limit of " + limit.get<std::string>();
  if (!overcommits) {
    AddInvalid(errors, field + ".requests", request, "must be equal to " + what);
  } else if (*most < *wanted) {
    AddInvalid(errors, field + ".requests", request, "must be less than or equal to " + what);
  }
}

bool HasAny(const Json& resources, bool (*wanted)(std::string_view)) {
  for (const char* list : {"limits", "requests"}) {
    const Json& amounts = At(resources, {list});
    if (!amounts.is_object()) continue;
    for (const auto& [name, value] : amounts.items()) {
      if (wanted(name)) return true;
    }
  }
  return false;
}

}  // namespace

void ValidateRequestsWithinLimits(const Json& resources, const std::string& field,
                                  FieldErrors& errors) {
  const Json& limits = At(resources, {"limits"});
  const Json& requests = At(resources, {"requests"});
  if (requests.is_object()) {
    for (const auto& [name, value] : requests.items()) {
      CompareWithLimit(name, value, limits, field, errors);
    }
  }
  const auto computes = [](std::string_view name) { return name == "cpu" || name == "memory"; };
  if (HasAny(resources, IsHugePages) && !HasAny(resources, computes)) {
    AddForbidden(errors, field, "HugePages require cpu or memory");
  }
}

void ValidateResources(const Json& resources, const std::string& field, const PodContext& pod,
                       FieldErrors& errors) {
  ValidateResourceList(At(resources, {"limits"}), field + ".limits", errors);
  ValidateResourceList(At(resources, {"requests"}), field + ".requests", errors);
  ValidateRequestsWithinLimits(resources, field, errors);
  ValidateClaimNames(resources, field, pod, errors);
}

void ValidateClaimNames(const Json& resources, const std::string& field, const PodContext& pod,
                        FieldErrors& errors) {
  const Json& claims = At(resources, {"claims"});
  std::map<std::string, std::set<std::string>> requests;  // by claim; "" is all of them
  for (size_t i = 0; i < claims.size(); ++i) {
    const std::string at = Indexed(field + ".claims", i);
    const std::string name = StringAt(claims[i], {"name"});
    const std::string request = StringAt(claims[i], {"request"});
    std::set<std::string>& used = requests[name];
    if (name.empty()) {
      AddRequired(errors, at);
    } else if (!pod.claims.contains(name)) {
      AddNotFound(errors, at, name);
    } else if (used.contains("") || (request.empty() && !used.empty())) {
      AddDuplicate(errors, at, name);
    } else if (!used.insert(request).second) {
      AddDuplicate(errors, at, StrCat(name, "/", request));
    }
  }
}

}  // namespace pintle::model
