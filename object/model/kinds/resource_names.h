// Names and amounts of resources ("cpu", "requests.storage", "example.com/device"), as containers,
// limit ranges and quotas take them.
// Source: kube-apiserver 1.34, pkg/apis/core/helper and validation. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "object/model/kinds/resource.h"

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

}  // namespace pintle::model
