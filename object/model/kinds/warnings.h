// Warnings about likely mistakes in a valid object, worded as Kubernetes words them. A line of a
// .schema file names a check with `warn=NAME`; a kind's `warn` can call it too. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "object/model/kinds/resource.h"

namespace pintle::model {

// "field: text", or only the text without a field. Drops what a response has no space for.
[[gnu::cold]] void AddWarning(Warnings& warnings, std::string_view field, std::string_view text);

// `deprecated since v1.14; use "kubernetes.io/os" instead`; empty if the label is not deprecated.
std::string NodeLabelDeprecation(std::string_view key);
// The label that replaces a deprecated one; any other is returned as it is.
std::string_view CurrentNodeLabel(std::string_view key);

using WarningCheck = void (*)(const Json& value, const std::string& field, Warnings& warnings);

// warn=ip, warn=cidr: a spelling that is not canonical.
void WarnOfIp(const Json& value, const std::string& field, Warnings& warnings);
void WarnOfCidr(const Json& value, const std::string& field, Warnings& warnings);
// warn=node-label: the key of a deprecated label.
void WarnOfNodeLabel(const Json& key, const std::string& field, Warnings& warnings);
// A quantity of bytes that is not whole, such as 100m. warn=storage: a map's member "storage".
void WarnOfFractionalBytes(const Json& value, const std::string& field, Warnings& warnings);

// For the status of a Service or an Ingress.
void WarnOfLoadBalancer(const Json& object, const Json* old, Warnings& warnings);
// `key` is deprecated, if the object has that annotation.
void WarnOfAnnotation(const Json& object, std::string_view key, std::string_view text,
                      Warnings& warnings);

// Null: there is none of that name.
WarningCheck FindWarningCheck(std::string_view name);

}  // namespace pintle::model
