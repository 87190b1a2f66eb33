// The rules for each keyword of an openAPIV3Schema, wherever it stands. Pure; any thread.
#pragma once

#include <set>
#include <string>

#include "object/model/kinds/resource.h"

namespace pintle::model {

inline constexpr const char* kIntOrString = "x-kubernetes-int-or-string";
inline constexpr const char* kKeepsUnknown = "x-kubernetes-preserve-unknown-fields";
inline constexpr const char* kEmbedded = "x-kubernetes-embedded-resource";
inline constexpr const char* kListType = "x-kubernetes-list-type";
inline constexpr const char* kListKeys = "x-kubernetes-list-map-keys";
inline constexpr const char* kMapType = "x-kubernetes-map-type";

// False: it has a keyword that a structural schema cannot represent.
bool ValidateSchemaKeywords(const Json& schema, const std::string& field, FieldErrors& errors);
// schema[keyword] must be `wanted` if `why`.
void RequireKeyword(const Json& schema, const char* keyword, const char* wanted,
                    const std::string& at, const char* why, FieldErrors& errors);
// Adds the values of `format` that nothing checks.
void FindUnknownFormats(const Json& schema, std::set<std::string>& formats);

}  // namespace pintle::model
