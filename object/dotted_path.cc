#include "object/dotted_path.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "object/json_selectors.h"

namespace pintle::inline object {
namespace {

std::string_view View(const Json& value) {
  const auto* text = value.get_ptr<const std::string*>();
  return text == nullptr ? std::string_view() : std::string_view(*text);
}

}  // namespace

const Json& At(const Json& object, std::string_view path) {
  const Json* at = &object;
  while (!path.empty()) {
    const size_t dot = path.find('.');
    at = &MemberOf(*at, path.substr(0, dot));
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
