// Message: a type that can be written as Name{field: value}. These are protobuf's well-known types,
// and in mutating policies Object, Object.spec and so on, and JSONPatch. Immutable; any thread.
#pragma once

#include <string_view>

#include "object/model/cel/budget.h"
#include "object/model/cel/value.h"

namespace pintle::model::cel {

struct Message {
  TypePtr fields;  // an object type
  TypePtr result;  // null: an open object of the name that is written
  Value (*convert)(const Value& given, const Message& message,
                   Budget& budget) = nullptr;  // null: stays a map

  TypePtr TypeNamed(std::string_view name) const;
  Value Build(Value::Entries entries, Budget& budget) const;
};

// Null: there is none of that name.
const Message* FindMessage(std::string_view name, bool with_patch_types);

}  // namespace pintle::model::cel
