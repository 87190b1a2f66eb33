#include "object/model/document/path.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "object/times.h"

namespace pintle::model {
namespace {

const Json& Null() {
  static const Json& null = *new Json();
  return null;
}

const Json& Member(const Json& object, std::string_view key) {
  const auto* members = object.get_ptr<const Json::object_t*>();
  if (members == nullptr) return Null();
  const auto found = members->find(key);
  return found == members->end() ? Null() : found->second;
}

}  // namespace

const Json& At(const Json& object, std::initializer_list<std::string_view> path) {
  const Json* value = &object;
  for (const std::string_view name : path) value = &Member(*value, name);
  return *value;
}

std::string StringAt(const Json& object, std::initializer_list<std::string_view> path) {
  const Json& value = At(object, path);
  return value.is_string() ? value.get_ref<const std::string&>() : std::string();
}

std::string BytesAt(const Json& object, std::initializer_list<std::string_view> path) {
  std::string bytes;
  return absl::Base64Unescape(StringAt(object, path), &bytes) ? bytes : std::string();
}

int64_t IntAt(const Json& object, std::initializer_list<std::string_view> path, int64_t otherwise) {
  const Json& value = At(object, path);
  return value.is_number() ? value.get<int64_t>() : otherwise;
}

bool SetDefault(Json& object, const char* name, Json value) {
  if (!object.is_object()) return false;
  Json& slot = object[std::string_view(name)];
  if (!slot.is_null()) return false;
  slot = std::move(value);
  return true;
}

Json& MakeObject(Json& object, const char* name) {
  Json& slot = object[std::string_view(name)];
  if (!slot.is_object()) slot = Json::object();
  return slot;
}

Json TakeMember(Json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end()) return Json();
  Json value = std::move(*found);
  object.erase(found);
  return value;
}

bool HasCondition(const Json& object, std::string_view type) {
  for (const Json& condition : At(object, {"status", "conditions"})) {
    if (StringAt(condition, {"type"}) == type) return StringAt(condition, {"status"}) == "True";
  }
  return false;
}

std::vector<std::string> StringsOf(const Json& value) {
  if (value.is_string()) return {value.get<std::string>()};
  std::vector<std::string> strings;
  if (!value.is_array()) return strings;
  for (const Json& each : value) {
    if (each.is_string()) strings.push_back(each.get<std::string>());
  }
  return strings;
}

std::set<std::string> ValuesOf(const Json& list, std::string_view field) {
  std::set<std::string> values;
  for (const Json& each : list) values.insert(StringAt(each, {field}));
  return values;
}

std::optional<absl::Time> TimeOf(const Json& timestamp) {
  if (!timestamp.is_string()) return std::nullopt;
  return ParseTime(timestamp.get_ref<const std::string&>());
}

}  // namespace pintle::model
