// Makers of FieldErrors, worded as Kubernetes' field package words them.
// They are cold, so that the code that builds their arguments is compiled for size.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "object/model/kinds/resource.h"

namespace pintle::model {

[[gnu::cold]] void AddRequired(FieldErrors& errors, std::string field,
                               std::string_view detail = {});
[[gnu::cold]] void AddInvalid(FieldErrors& errors, std::string field, const Json& value,
                              std::string_view detail);
// For values that Go prints in a way of their own.
[[gnu::cold]] void AddInvalidText(FieldErrors& errors, std::string field, std::string_view value,
                                  std::string_view detail);
[[gnu::cold]] void AddNotSupported(FieldErrors& errors, std::string field, const Json& value,
                                   std::initializer_list<std::string_view> supported);
[[gnu::cold]] void AddNotSupported(FieldErrors& errors, std::string field, const Json& value,
                                   const std::vector<std::string>& supported);
[[gnu::cold]] void AddDuplicate(FieldErrors& errors, std::string field, const Json& value);
[[gnu::cold]] void AddForbidden(FieldErrors& errors, std::string field, std::string_view detail);
[[gnu::cold]] void AddNotFound(FieldErrors& errors, std::string field, const Json& value);
[[gnu::cold]] void AddTooLong(FieldErrors& errors, std::string field, int max_bytes);
[[gnu::cold]] void AddTooMany(FieldErrors& errors, std::string field, size_t items, size_t most);

// "spec.ports[3]".
std::string Indexed(std::string_view field, size_t index);
// "data[key]".
std::string Keyed(std::string_view field, std::string_view key);

}  // namespace pintle::model
