// ValueType: how ownership treats one value, by the schema (schema/schema.h).
//
// A leaf is owned, replaced and compared as a whole: scalars, lists and maps that are atomic, raw
// parts. Other values are owned member by member or item by item. Without a schema (custom
// resources that keep unknown fields) objects go member by member and lists are leaves.
// Values; any thread; the schema outlives them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "object/model/kinds/resource.h"
#include "object/model/schema/schema.h"

namespace pintle::model::ownership {

enum class Structure {
  kLeaf,
  kMembers,  // of an object or a map
  kItems,    // of a list: objects with keys, or a set of scalars
};

struct ValueType {
  const Definition* definition = nullptr;  // of an object; null with `field` null: no schema
  const Field* field = nullptr;            // that holds it; null for the whole object
  bool element = false;                    // an element of the field's list or map

  // `value` decides where there is no schema.
  Structure StructureOf(const Json& value) const;
  ValueType Member(std::string_view name) const;
  ValueType Item() const;
  // True for what the schema names: such a member exists with its object, an entry of a map is
  // somebody's.
  bool Names(std::string_view name) const;
  // The type below a path element of a set.
  ValueType Below(std::string_view element) const;

 private:
  Structure DeclaredStructure() const;
};

// The path element of an item of a kItems list: `k:{"containerPort":80,"protocol":"TCP"}`, `v:"x"`.
// An absent key counts as its default. `problem` says why there is none.
std::optional<std::string> ItemElement(const ValueType& list, const Json& item,
                                       std::string* problem = nullptr);
// Of all items; nothing when one has none. Such a list is treated as a leaf.
std::optional<std::vector<std::string>> ItemElements(const ValueType& list, const Json& items);

}  // namespace pintle::model::ownership
