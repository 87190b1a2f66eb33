#include "server/undo/plan/field_reversal.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "object/dotted_path.h"
#include "object/model/ownership/value_type.h"
#include "object/text.h"

namespace pintle::server::undo {
namespace {

const nlohmann::json& MemberOrNull(const nlohmann::json& object, const std::string& name) {
  static const nlohmann::json kNone;
  const auto found = object.find(name);
  return found == object.end() ? kNone : *found;
}

// What the built-in schema, or that of a CRD, says about a value.
struct FieldShape {
  static FieldShape Of(const FieldEdit& edit) {
    const std::string_view version = Str(edit.before, "apiVersion");
    for (const nlohmann::json& each : Array(edit.definition, "spec.versions")) {
      // A ConfigMap stands in for the metadata, which is the same in all kinds.
      if (version.ends_with(StrCat("/", Str(each, "name"))))
        return {{model::BuiltInSchema().FindByKind("v1", "ConfigMap")},
                &At(each, "schema.openAPIV3Schema")};
    }
    return {{model::BuiltInSchema().FindByKind(version, Str(edit.before, "kind"))}};
  }

  FieldShape Member(const std::string& name) const {
    if (schema == nullptr || (name == "metadata" && type.definition != nullptr))
      return {type.Member(name)};
    return {{},
            is_map() ? &At(*schema, "additionalProperties")
                     : &MemberOrNull(At(*schema, "properties"), name)};
  }
  FieldShape Item() const {
    return {type.Item(), schema == nullptr ? nullptr : &At(*schema, "items"), true};
  }

  bool is_map() const {
    if (schema != nullptr) return At(*schema, "additionalProperties").is_object();
    return type.field != nullptr && !type.element && type.field->shape == model::FieldShape::kMap;
  }
  // nullopt: the list is one field. Empty: it is a set.
  std::optional<std::vector<std::string>> ListKeys() const {
    const model::Field* const field = type.field;
    if (field != nullptr && (field->list_type == "map" || field->list_type == "set"))
      return field->list_map_keys;
    if (schema == nullptr ||
        !std::set<std::string_view>{"map", "set"}.contains(Str(*schema, "x-kubernetes-list-type")))
      return std::nullopt;
    std::vector<std::string> keys;
    for (const nlohmann::json& key : Array(*schema, "x-kubernetes-list-map-keys"))
      keys.emplace_back(Str(key, ""));
    return keys;
  }

  model::ownership::ValueType type;
  const nlohmann::json* schema = nullptr;
  bool is_item = false;
};

struct KeyedList {
  // nullopt: it is no list, or two items have the same keys.
  static std::optional<KeyedList> Of(const nlohmann::json& list,
                                     const std::vector<std::string>& keys) {
    if (!list.is_array() && !list.is_null()) return std::nullopt;
    KeyedList keyed;
    const auto text = [](const auto& each) {
      return each.is_string() ? std::string(Str(each, "")) : each.dump();
    };
    for (const nlohmann::json& item : list) {
      std::vector<std::string> parts;
      for (const std::string& key : keys) parts.push_back(text(MemberOrNull(item, key)));
      keyed.order.push_back(keys.empty() ? text(item) : object::Join(parts, ","));
      if (!keyed.items.emplace(keyed.order.back(), item).second) return std::nullopt;
    }
    return keyed;
  }

  std::vector<std::string> order;
  nlohmann::json items = nlohmann::json::object();
};

bool IsFieldWithin(std::string_view inner, std::string_view outer) {
  return inner.starts_with(outer) &&
         (inner.size() == outer.size() || Contains(".[", inner.substr(outer.size(), 1)));
}

class FieldReverser {
 public:
  FieldReverser(const FieldEdit& edit, FieldNotes& conflicts)
      : edit_(edit), conflicts_(conflicts) {}

  void Reverse(const FieldShape& shape, const std::string& path, const nlohmann::json& before,
               const nlohmann::json& after, nlohmann::json& now) {
    if (before == after) return;
    const auto has_members = [](const nlohmann::json& each) {
      return each.is_object() || each.is_null();
    };
    // Half of a list item, or of a structure that somebody has removed, would make no sense.
    const bool is_whole =
        now.is_null() || ((before.is_null() || after.is_null()) && (shape.is_item || now == after));
    if (has_members(before) && has_members(after) && has_members(now) &&
        (shape.is_map() || !is_whole)) {
      const nlohmann::json kept = before.is_null() && !shape.is_map() ? now : nlohmann::json();
      const size_t known = conflicts_.size();
      ReverseMembers(shape, path, before, after, now, /*are_items=*/false);
      if (!kept.is_null() && conflicts_.size() > known && !edit_.forces) now = kept;
    } else if (!ReverseItems(shape, path, before, after, now) &&
               Takes(path, now == before, now == after)) {
      now = before;
    }
  }

  std::vector<std::string> reversed;

 private:
  bool Takes(const std::string& path, bool is_reversed, bool is_as_edited) {
    if (is_reversed) {
      conflicts_.erase(path);  // of a later edit, when an earlier run has reversed both
      return false;
    }
    std::optional<std::string> conflict;
    if (!is_as_edited) conflict = "changed since";
    for (const auto& [other, note] :
         edit_.changed_later == nullptr ? none_ : *edit_.changed_later) {
      if (IsFieldWithin(other, path) || IsFieldWithin(path, other)) conflict = note;
    }
    // That annotation only repeats other fields.
    if (conflict && !path.ends_with("/last-applied-configuration]"))
      conflicts_.emplace(path, *conflict);
    if (conflict && !edit_.forces) return false;
    reversed.push_back(path);
    return true;
  }

  void ReverseMembers(const FieldShape& shape, const std::string& path,
                      const nlohmann::json& before, const nlohmann::json& after,
                      nlohmann::json& now, bool are_items) {
    std::set<std::string> names;
    for (const nlohmann::json* version : {&before, &after}) {
      for (const auto& member : version->items()) names.insert(member.key());
    }
    for (const std::string& name : names) {
      const nlohmann::json& old_value = MemberOrNull(before, name);
      const nlohmann::json& new_value = MemberOrNull(after, name);
      if (old_value == new_value) continue;
      const std::string inner = are_items || Contains(name, ".")
                                    ? StrCat(path, "[", name, "]")
                                    : StrCat(path, path.empty() ? "" : ".", name);
      Reverse(are_items ? shape.Item() : shape.Member(name), inner, old_value, new_value,
              now[name]);
      if (now[name].is_null()) now.erase(name);
    }
    if (now.empty() && before.is_null()) now = nullptr;
  }

  // False: the list is one field.
  bool ReverseItems(const FieldShape& shape, const std::string& path, const nlohmann::json& before,
                    const nlohmann::json& after, nlohmann::json& now) {
    const auto keys = shape.ListKeys();
    if (!keys) return false;
    const auto old_list = KeyedList::Of(before, *keys);
    const auto new_list = KeyedList::Of(after, *keys);
    auto list = KeyedList::Of(now, *keys);
    if (!old_list || !new_list || !list) return false;
    // The order matters for init containers, and for variables that refer to others.
    const auto is_common = [&](const std::string& key) {
      return old_list->items.contains(key) && new_list->items.contains(key) &&
             list->items.contains(key);
    };
    const auto common = [&](std::vector<std::string> order) {
      std::erase_if(order, std::not_fn(is_common));
      return order;
    };
    const std::vector<std::string> old_order = common(old_list->order);
    if (old_order != common(new_list->order) &&
        Takes(path + "[order]", common(list->order) == old_order,
              common(list->order) == common(new_list->order))) {
      auto next = old_order.begin();
      for (std::string& key : list->order) key = is_common(key) ? *next++ : key;
    }
    ReverseMembers(shape, path, old_list->items, new_list->items, list->items, /*are_items=*/true);
    // An item returns to its place behind the one that it followed.
    auto place = list->order.begin();
    for (const std::string& key : old_list->order) {
      const auto found = std::ranges::find(list->order, key);
      place = std::next(found != list->order.end() ? found : list->order.insert(place, key));
    }
    now = before.is_null() || now.is_null() ? nlohmann::json() : nlohmann::json::array();
    for (const std::string& key : list->order) {
      if (list->items.contains(key)) now.push_back(std::move(list->items[key]));
    }
    return true;
  }

  const FieldEdit& edit_;
  FieldNotes& conflicts_;
  const FieldNotes none_;
};

}  // namespace

void ReverseEdit(const FieldEdit& edit, nlohmann::json& object, FieldNotes& conflicts) {
  FieldReverser(edit, conflicts).Reverse(FieldShape::Of(edit), "", edit.before, edit.after, object);
}

FieldNotes FieldsOfEdit(const FieldEdit& edit, const std::string& note) {
  FieldNotes fields;
  FieldReverser reverser(edit, fields);
  nlohmann::json object = edit.after;
  reverser.Reverse(FieldShape::Of(edit), "", edit.before, edit.after, object);
  for (const std::string& path : reverser.reversed) fields[path] = note;
  return fields;
}

}  // namespace pintle::server::undo
