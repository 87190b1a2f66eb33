#include "object/model/ownership/value_type.h"

#include <algorithm>
#include <string_view>

#include "object/model/document/json_write.h"

namespace pintle::model::ownership {
namespace {

// What stands for a key that an item leaves out: its default, or the zero that Go writes for
// fields that are always there.
Json DefaultKey(const Field* key) {
  if (key == nullptr) return Json();
  if (!key->default_value.is_null() || !key->required) return key->default_value;
  if (key->kind == FieldKind::kInteger) return 0;
  return key->kind == FieldKind::kString ? Json("") : Json();
}

std::optional<std::string> Refuse(std::string* problem, std::string why) {
  if (problem != nullptr) *problem = std::move(why);
  return std::nullopt;
}

std::optional<std::string> KeyedElement(const ValueType& list, const Json& item,
                                        std::string* problem) {
  if (!item.is_object())
    return Refuse(problem, "associative list with keys may not have non-map elements");
  std::vector<const std::string*> keys;
  for (const std::string& key : list.field->list_map_keys) keys.push_back(&key);
  std::sort(keys.begin(), keys.end(), [](const auto* a, const auto* b) { return *a < *b; });
  std::string element = "k:{";
  for (const std::string* key : keys) {
    const size_t before = element.size();
    element.append(before > 3 ? ",\"" : "\"").append(*key).append("\":");
    if (AppendJsonMember(item, *key, element)) continue;
    const Json absent =
        DefaultKey(list.definition == nullptr ? nullptr : list.definition->FindField(*key));
    absent.is_null() ? element.resize(before) : AppendJson(absent, element);
  }
  if (element.size() > 3) return std::move(element += '}');
  return Refuse(problem, "associative list with keys has an element that omits all key fields " +
                             Dump(list.field->list_map_keys) +
                             " (and doesn't have default values for any key fields)");
}

}  // namespace

Structure ValueType::StructureOf(const Json& value) const {
  if (field == nullptr && definition == nullptr)
    return value.is_object() ? Structure::kMembers : Structure::kLeaf;
  const Structure declared = DeclaredStructure();
  const bool fits = declared == Structure::kItems ? value.is_array() : value.is_object();
  return fits || value.is_null() ? declared : Structure::kLeaf;
}

Structure ValueType::DeclaredStructure() const {
  // Views, whose comparison starts with the lengths.
  constexpr std::string_view kMap = "map", kSet = "set", kAtomic = "atomic", kGranular = "granular";
  if (field != nullptr && !element) {
    if (field->shape == FieldShape::kList) {
      const bool keyed = field->list_type == kMap && !field->list_map_keys.empty();
      return keyed || field->list_type == kSet ? Structure::kItems : Structure::kLeaf;
    }
    if (field->map_type == kAtomic) return Structure::kLeaf;
    if (field->shape == FieldShape::kMap) return Structure::kMembers;
    if (field->map_type == kGranular) return Structure::kMembers;
  }
  if (definition == nullptr || definition->either || definition->map_type == kAtomic)
    return Structure::kLeaf;
  return Structure::kMembers;
}

ValueType ValueType::Member(std::string_view name) const {
  if (field != nullptr && !element && field->shape == FieldShape::kMap) return Item();
  const Field* member = definition == nullptr ? nullptr : definition->FindField(name);
  if (member == nullptr) return {};
  return {member->definition, member, false};
}

ValueType ValueType::Item() const {
  if (field != nullptr && field->element != nullptr)
    return {definition, field->element.get(), false};
  return {definition, field, true};
}

bool ValueType::Names(std::string_view name) const {
  if (field != nullptr && !element && field->shape == FieldShape::kMap) return false;
  return definition != nullptr && definition->FindField(name) != nullptr;
}

ValueType ValueType::Below(std::string_view path_element) const {
  return path_element.starts_with("f:") ? Member(path_element.substr(2)) : Item();
}

std::optional<std::string> ItemElement(const ValueType& list, const Json& item,
                                       std::string* problem) {
  if (list.field->list_type == "map") return KeyedElement(list, item, problem);
  if (item.is_object())
    return Refuse(problem, "associative list without keys has an element that's a map type");
  if (item.is_array())
    return Refuse(problem, "not supported: associative list with lists as elements");
  if (item.is_null())
    return Refuse(problem, "associative list without keys has an element that's an explicit null");
  return "v:" + Dump(item);
}

std::optional<std::vector<std::string>> ItemElements(const ValueType& list, const Json& items) {
  std::vector<std::string> elements;
  elements.reserve(items.size());
  for (const Json& item : items) {
    std::optional<std::string> element = ItemElement(list, item);
    if (!element) return std::nullopt;
    elements.push_back(*std::move(element));
  }
  return elements;
}

}  // namespace pintle::model::ownership
