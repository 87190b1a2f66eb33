#include "object/path.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "object/dotted_path.h"

namespace pintle::inline object {
namespace {

const Json& Null() {
  static const Json& null = *new Json();
  return null;
}

// Ordered as strings are. Most member names differ in the first byte, which saves calling memcmp.
struct MemberName {
  std::string_view text;

  static bool Less(std::string_view a, std::string_view b) {
    if (a.empty() || b.empty() || a.front() == b.front()) return a < b;
    return static_cast<unsigned char>(a.front()) < static_cast<unsigned char>(b.front());
  }
  friend bool operator<(const std::string& a, MemberName b) { return Less(a, b.text); }
  friend bool operator<(MemberName a, const std::string& b) { return Less(a.text, b); }
};

const Json& Member(const Json& object, std::string_view key) {
  const auto* members = object.get_ptr<const Json::object_t*>();
  if (members == nullptr) return Null();
  const auto found = members->find(MemberName{key});
  return found == members->end() ? Null() : found->second;
}

// As object[name], which would first copy the name to a string.
Json& Slot(Json& object, std::string_view name) {
  if (auto* members = object.get_ptr<Json::object_t*>()) {
    const auto found = members->find(MemberName{name});
    if (found != members->end()) return found->second;
  }
  return object[std::string(name)];
}

std::string_view View(const Json& value) {
  const auto* text = value.get_ptr<const std::string*>();
  return text == nullptr ? std::string_view() : std::string_view(*text);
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

int64_t IntAt(const Json& object, std::initializer_list<std::string_view> path, int64_t otherwise) {
  const Json& value = At(object, path);
  return value.is_number() ? value.get<int64_t>() : otherwise;
}

bool SetDefault(Json& object, const char* name, Json value) {
  if (!object.is_object()) return false;
  Json& slot = Slot(object, name);
  if (!slot.is_null()) return false;
  slot = std::move(value);
  return true;
}

Json& MakeObject(Json& object, const char* name) {
  Json& slot = Slot(object, name);
  if (!slot.is_object()) slot = Json::object();
  return slot;
}

bool HasCondition(const Json& object, std::string_view type) {
  for (const Json& condition : At(object, {"status", "conditions"})) {
    if (StringAt(condition, {"type"}) == type) return StringAt(condition, {"status"}) == "True";
  }
  return false;
}

std::set<std::string> ValuesOf(const Json& list, std::string_view field) {
  std::set<std::string> values;
  for (const Json& each : list) values.insert(StringAt(each, {field}));
  return values;
}

const Json& At(const Json& object, std::string_view path) {
  const Json* at = &object;
  while (!path.empty()) {
    const size_t dot = path.find('.');
    at = &Member(*at, path.substr(0, dot));
    if (dot == std::string_view::npos) break;
    path.remove_prefix(dot + 1);
  }
  return *at;
}

std::string_view Str(const Json& object, std::string_view path) { return View(At(object, path)); }

int64_t Int(const Json& object, std::string_view path, int64_t fallback) {
  const Json& value = At(object, path);
  return value.is_number_integer() ? value.get<int64_t>() : fallback;
}

bool Bool(const Json& object, std::string_view path) {
  const Json& value = At(object, path);
  return value.is_boolean() && value.get<bool>();
}

const Json& Array(const Json& object, std::string_view path) {
  static const Json& empty = *new Json(Json::array());
  const Json& value = At(object, path);
  return value.is_array() ? value : empty;
}

void Set(Json& object, std::string_view path, Json value) {
  Json* at = &object;
  while (true) {
    const size_t dot = path.find('.');
    if (!at->is_object()) *at = Json::object();
    at = &(*at)[std::string(path.substr(0, dot))];
    if (dot == std::string_view::npos) break;
    path.remove_prefix(dot + 1);
  }
  *at = std::move(value);
}

}  // namespace pintle::inline object
