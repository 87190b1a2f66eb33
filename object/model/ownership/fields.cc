#include "object/model/ownership/fields.h"

#include <algorithm>
#include <map>
#include <utility>

namespace pintle::model::ownership {
namespace {

// While a set is built, null stands for a node with nothing in it.
void MarkNode(Json& node) {
  if (node.is_null()) {
    node = Json::object();
  } else {
    node["."] = Json::object();
  }
}

void Attach(Json& parent, std::string element, Json child) {
  if (child.is_null()) return;
  if (parent.is_null()) parent = Json::object();
  parent.emplace(std::move(element), std::move(child));
}

Json ClaimsOf(const Json& value, const ValueType& type);

Json ClaimsOfMembers(const Json& value, const ValueType& type) {
  Json node;
  for (const auto& [name, member] : value.items()) {
    Json below = ClaimsOf(member, type.Member(name));
    // What the schema does not name (an entry of a map) is there because somebody wanted it.
    if (member.is_null() || (member.is_object() && member.empty())) {
      below = Json::object();
    } else if (!type.Names(name) && (below.is_null() || !below.empty())) {
      MarkNode(below);
    }
    Attach(node, "f:" + name, std::move(below));
  }
  return node;
}

Json ClaimsOf(const Json& value, const ValueType& type) {
  const Structure structure = type.StructureOf(value);
  if (structure == Structure::kLeaf) return Json::object();
  if (structure == Structure::kMembers) return ClaimsOfMembers(value, type);
  const std::optional<std::vector<std::string>> elements = ItemElements(type, value);
  if (!elements) return Json::object();
  Json node;
  for (size_t i = 0; i < value.size(); ++i) {
    Json below = ClaimsOf(value[i], type.Item());
    if (below.is_null() || !below.empty()) MarkNode(below);
    Attach(node, (*elements)[i], std::move(below));
  }
  return node;
}

// One value before and after; a null pointer means absent.
struct Versions {
  const Json* before = nullptr;
  const Json* after = nullptr;
  const Json& any() const {
    return before == nullptr || (after != nullptr && !after->is_null()) ? *after : *before;
  }
};

class Comparison {
 public:
  struct Nodes {
    Json set, removed;  // null: nothing
  };

  explicit Comparison(bool applied) : applied_(applied) {}

  Nodes Compare(const Versions& value, const ValueType& type) {
    const Structure structure = type.StructureOf(value.any());
    const bool both = value.before != nullptr && value.after != nullptr;
    const bool empty = (value.before == nullptr || value.before->empty()) &&
                       (value.after == nullptr || value.after->empty());
    // In a built-in object null, [] and {} of something that is there are one and the same.
    if (both && empty && type.field != nullptr && !type.field->is_custom) return Nodes();
    if (both && !empty && value.before->is_object() != value.after->is_object())
      return ChangeOfType(value, type);
    const bool has_implied = !both && structure == Structure::kMembers && !applied_ &&
                             !ImpliedMembers(value.any(), type).empty();
    if ((empty && !has_implied) || structure == Structure::kLeaf ||
        (both && value.before->type() != value.after->type() && !value.before->is_null() &&
         !value.after->is_null()))
      return Leaf(value);
    Nodes nodes;
    if (structure == Structure::kMembers) {
      Members(value, type, nodes);
    } else if (!Items(value, type, nodes)) {
      return Leaf(value);
    }
    if (value.before == nullptr) MarkNode(nodes.set);
    if (value.after == nullptr) MarkNode(nodes.removed);
    return nodes;
  }

 private:
  static Nodes Leaf(const Versions& value) {
    Nodes nodes;
    if (value.after == nullptr) {
      nodes.removed = Json::object();
    } else if (value.before == nullptr || *value.before != *value.after) {
      nodes.set = Json::object();
    }
    return nodes;
  }

  // From an object to something else, or back: its members come or go too.
  Nodes ChangeOfType(const Versions& value, const ValueType& type) {
    const bool was_object = value.before->is_object();
    const Json& object = was_object ? *value.before : *value.after;
    if (object.empty() || type.StructureOf(object) != Structure::kMembers) return Leaf(value);
    Nodes nodes;
    Members(value, type, nodes);
    if (!(was_object ? value.after : value.before)->is_null()) MarkNode(nodes.set);
    return nodes;
  }

  void Child(const Versions& value, const ValueType& type, const std::string& element,
             Nodes& nodes) {
    Nodes below = Compare(value, type);
    Attach(nodes.set, element, std::move(below.set));
    Attach(nodes.removed, element, std::move(below.removed));
  }

  static const Json* FindMember(const Json* object, const std::string& name) {
    if (object == nullptr || !object->is_object()) return nullptr;
    const auto& members = object->get_ref<const Json::object_t&>();
    const auto found = members.find(name);
    return found == members.end() ? nullptr : &found->second;
  }

  static const Json* Present(const Json* value, const Field* field) {
    return value != nullptr && IsPresent(*value, field) ? value : nullptr;
  }

  // A member that is missing from an object that is there.
  static const Json* Missing(const Json* object, const Field* field) {
    static const Json kEmpty;
    return object != nullptr && field != nullptr && IsAlwaysThere(*field) ? &kEmpty : nullptr;
  }

  void Members(const Versions& value, const ValueType& type, Nodes& nodes) {
    const auto visit = [&](const std::string& name, const Json* before, const Json* after) {
      if (before != nullptr && after != nullptr && *before == *after) return;
      const ValueType member = type.Member(name);
      const Field* field = member.element ? nullptr : member.field;
      if (before == nullptr && value.before != nullptr && after != nullptr &&
          IsImpliedZero(*after, field))
        return;
      before = Present(before, field);
      if (!applied_) after = Present(after, field);
      if (before == nullptr) before = Missing(value.before, field);
      if (after == nullptr) after = Missing(value.after, field);
      if (before != nullptr || after != nullptr) Child({before, after}, member, "f:" + name, nodes);
    };
    if (value.after != nullptr && value.after->is_object()) {
      for (const auto& [name, after] : value.after->get_ref<const Json::object_t&>())
        visit(name, FindMember(value.before, name), &after);
    }
    // With an object, the members that are always there come or go too.
    if (value.after == nullptr || (value.before == nullptr && !applied_)) {
      for (const Field* field : ImpliedMembers(value.any(), type))
        visit(field->name, nullptr, nullptr);
    }
    if (value.before == nullptr || !value.before->is_object()) return;
    for (const auto& [name, before] : value.before->get_ref<const Json::object_t&>()) {
      if (FindMember(value.after, name) == nullptr) visit(name, &before, nullptr);
    }
  }

  // Items that share a key are owned as one, without their members.
  void Duplicates(const std::vector<const Json*>& before, const std::vector<const Json*>& after,
                  const ValueType& type, const std::string& element, Nodes& nodes) {
    const auto equal = [](const Json* a, const Json* b) { return *a == *b; };
    if (std::ranges::equal(before, after, equal)) return;
    Nodes below;
    if (before.size() == 1) below = Compare({before[0], nullptr}, type);
    if (after.size() == 1) below = Compare({nullptr, after[0]}, type);
    (after.size() > 1 ? below.set : below.removed) = Json::object();
    Attach(nodes.set, element, std::move(below.set));
    Attach(nodes.removed, element, std::move(below.removed));
  }

  // False when an item has no key.
  bool Items(const Versions& value, const ValueType& type, Nodes& nodes) {
    static const Json kNone = Json::array();
    const Json& before = value.before == nullptr ? kNone : *value.before;
    const Json& after = value.after == nullptr ? kNone : *value.after;
    const auto old_elements = ItemElements(type, before);
    const auto new_elements = ItemElements(type, after);
    if (!old_elements || !new_elements) return false;
    std::map<std::string, std::pair<std::vector<const Json*>, std::vector<const Json*>>> items;
    for (size_t i = 0; i < before.size(); ++i)
      items[(*old_elements)[i]].first.push_back(&before[i]);
    for (size_t i = 0; i < after.size(); ++i) items[(*new_elements)[i]].second.push_back(&after[i]);
    for (const auto& [element, item] : items) {
      const auto& [was, is] = item;
      if (was.size() > 1 || is.size() > 1) {
        Duplicates(was, is, type.Item(), element, nodes);
      } else if (was.empty() || is.empty() || *was[0] != *is[0]) {
        Child({was.empty() ? nullptr : was[0], is.empty() ? nullptr : is[0]}, type.Item(), element,
              nodes);
      }
    }
    return true;
  }

  const bool applied_;
};

FieldSet Settled(Json node) {
  static const FieldSet kMetadata = {{"f:metadata", Json::object()}};
  if (node.is_null()) return Json::object();
  node.erase(".");
  RemoveBranches(node, UntrackedFields());
  Remove(node, kMetadata);  // what is in it may be somebody's, metadata itself is not
  return node;
}

}  // namespace

const FieldSet& UntrackedFields() {
  static const FieldSet& fields = *new FieldSet(Json::parse(R"({
      "f:apiVersion": {}, "f:kind": {},
      "f:metadata": {"f:name": {}, "f:namespace": {}, "f:uid": {}, "f:resourceVersion": {},
                     "f:generation": {}, "f:creationTimestamp": {}, "f:deletionTimestamp": {},
                     "f:deletionGracePeriodSeconds": {}, "f:selfLink": {}, "f:clusterName": {},
                     "f:managedFields": {}}})"));
  return fields;
}

bool IsPresent(const Json& value, const Field* field) {
  if (field == nullptr || field->is_custom) return true;
  if (value.is_null()) return false;
  if (field->shape != FieldShape::kSingle) return !value.empty();
  if (field->keeps_zero) return true;
  if (value.is_string()) return !value.get_ref<const std::string&>().empty();
  if (value.is_number()) return value != 0;
  return !value.is_boolean() || value.get<bool>();
}

bool IsAlwaysThere(const Field& field) {
  return field.default_value.is_object() || (field.shape != FieldShape::kSingle && field.required);
}

bool IsImpliedZero(const Json& value, const Field* field) {
  if (field == nullptr || !field->required || field->shape != FieldShape::kSingle) return false;
  return value.is_string() ? value.get_ref<const std::string&>().empty()
                           : value == 0 || value == false;
}

std::vector<const Field*> ImpliedMembers(const Json& object, const ValueType& type) {
  std::vector<const Field*> implied;
  const bool is_map =
      type.field != nullptr && !type.element && type.field->shape == FieldShape::kMap;
  if (type.definition == nullptr || is_map || !object.is_object()) return implied;
  for (const Field& field : type.definition->fields) {
    if (IsAlwaysThere(field) && !object.contains(field.name)) implied.push_back(&field);
  }
  return implied;
}

FieldSet FieldsOf(const Json& object, const Definition* definition) {
  return Settled(ClaimsOf(object, {definition, nullptr, false}));
}

FieldChanges ChangesBetween(const Json& before, const Json& after, const Definition* definition,
                            bool applied) {
  Comparison::Nodes nodes =
      Comparison(applied).Compare({&before, &after}, {definition, nullptr, false});
  return {Settled(std::move(nodes.set)), Settled(std::move(nodes.removed))};
}

}  // namespace pintle::model::ownership
