// The fields of an object, by a chain of member names, which may contain dots. Pure; any thread.
#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "object/model/document/json.h"

namespace pintle::model {

// The value at a chain of member names, or null. Never throws; whatever is not an object has no
// members.
const Json& At(const Json& object, std::initializer_list<std::string_view> path);
// The string there, or empty; the integer there, or `otherwise`.
std::string StringAt(const Json& object, std::initializer_list<std::string_view> path);
int64_t IntAt(const Json& object, std::initializer_list<std::string_view> path,
              int64_t otherwise = 0);
// A field of bytes, decoded from base64; empty if it is missing or not base64.
std::string BytesAt(const Json& object, std::initializer_list<std::string_view> path);
// Sets object[name] = value unless a value is there; true when it did.
bool SetDefault(Json& object, const char* name, Json value);
// object[name] as an object, made when absent.
Json& MakeObject(Json& object, const char* name);
// Removes object[name] and returns it; null if it is absent.
Json TakeMember(Json& object, const char* name);
// Calls `visit` for each object in the list object[name].
template <typename Visit>
void ForEach(std::same_as<Json> auto& object, const char* name, Visit visit) {
  const auto it = object.find(name);
  if (it == object.end() || !it->is_array()) return;
  for (auto& item : *it) {
    if (item.is_object()) visit(item);
  }
}
// status.conditions has one of that type whose status is "True".
bool HasCondition(const Json& object, std::string_view type);
// One text, or a list of them; whatever else stands there is passed over.
std::vector<std::string> StringsOf(const Json& value);
// One string field of every element of a list.
std::set<std::string> ValuesOf(const Json& list, std::string_view field);
// Nothing: it is no RFC 3339 time.
std::optional<absl::Time> TimeOf(const Json& timestamp);

}  // namespace pintle::model
