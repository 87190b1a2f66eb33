#include "object/model/document/json_share.h"

#include <optional>
#include <string>

#include "object/model/document/json_write.h"

namespace pintle::model {
namespace {

// Stricter than equality, for which 1 is 1.0.
bool HasTextOf(const Json& value, FrozenValue other, std::string& buffer) {
  if (const auto* text = value.get_ptr<const std::string*>())
    return other.is_string() && *text == other.string(buffer);
  if (const std::optional<FrozenValue> frozen = FrozenOf(value))
    return frozen->text() == other.text();
  FrozenValue part = other.begin();
  if (const auto* members = value.get_ptr<const Json::object_t*>()) {
    if (!other.is_object()) return false;
    for (const auto& [name, member] : *members) {
      if (part == other.end() || name != part.name(buffer) || !HasTextOf(member, part, buffer))
        return false;
      ++part;
    }
    return part == other.end();
  }
  if (const auto* items = value.get_ptr<const Json::array_t*>()) {
    if (!other.is_array()) return false;
    for (const Json& item : *items) {
      if (part == other.end() || !HasTextOf(item, part, buffer)) return false;
      ++part;
    }
    return part == other.end();
  }
  buffer.clear();
  AppendJson(value, buffer);
  return buffer == other.text();
}

Json ShareParts(const Json& value, const Json& earlier, std::string& buffer) {
  if (!value.is_structured() || value.type() != earlier.type()) return value;
  if (value.is_array()) {
    Json::array_t items;
    items.reserve(value.size());
    for (const Json& item : value.get_ref<const Json::array_t&>()) {
      const size_t i = items.size();
      items.push_back(i < earlier.size() ? ShareParts(item, earlier[i], buffer) : item);
    }
    return items;
  }
  if (const auto frozen = FrozenOf(earlier); frozen && HasTextOf(value, *frozen, buffer))
    return earlier;
  if (FrozenOf(value)) return value;
  const auto& before = earlier.get_ref<const Json::object_t&>();
  Json copy(Json::value_t::object);
  auto& members = copy.get_ref<Json::object_t&>();
  for (const auto& [name, member] : value.get_ref<const Json::object_t&>()) {
    const auto found = before.find(name);
    members.emplace_hint(
        members.end(), name,
        found == before.end() ? member : ShareParts(member, found->second, buffer));
  }
  return copy;
}

}  // namespace

Json CopySharing(const Json& value, const Json& earlier) {
  std::string buffer;
  return ShareParts(value, earlier, buffer);
}

}  // namespace pintle::model
