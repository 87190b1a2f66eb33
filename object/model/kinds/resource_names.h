// Names and amounts of resources ("cpu", "requests.storage", "example.com/device"), as containers,
// limit ranges and quotas take them.
// Source: kube-apiserver 1.34, pkg/apis/core/helper and validation. Pure; any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "object/model/kinds/resource.h"
#include "object/quantity.h"

namespace pintle::model {

bool IsHugePages(std::string_view name);
// Kubernetes' own, as opposed to "example.com/device".
bool IsNativeResource(std::string_view name);

// Known, or with a domain before it.
void ValidateResourceName(const std::string& name, const std::string& field, FieldErrors& errors);
// The same, and something that a container, or a quota, can have.
void ValidateContainerResourceName(const std::string& name, const std::string& field,
                                   FieldErrors& errors);
void ValidateQuotaResourceName(const std::string& name, const std::string& field,
                               FieldErrors& errors);
// Not below zero, and whole where things are counted. In a pod, huge pages are whole too.
void ValidateResourceAmount(std::string_view name, const Json& amount, const std::string& field,
                            FieldErrors& errors, bool in_pod = true);
// Rounds the amounts in these maps of `parent` up to thousandths.
void RoundResourceLists(Json& parent, std::initializer_list<const char*> lists);

using Amounts = std::map<std::string, Quantity, std::less<>>;

// A ResourceList; what is no quantity is left out (validation refuses it).
Amounts ReadAmounts(const Json& list);
void KeepLargerAmounts(Amounts& most, const Amounts& others);
// The most that a pod's containers have at a time: all that run for good together, or one that runs
// before them beside the sidecars that have been started by then.
Amounts SumOfContainers(const Json& spec, absl::FunctionRef<Amounts(const Json&)> amounts_of);

}  // namespace pintle::model
