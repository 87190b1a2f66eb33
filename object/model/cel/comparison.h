// Equality and order of values, and the containers that depend on them. Pure; any thread.
#pragma once

#include <compare>
#include <optional>

#include "object/model/cel/budget.h"
#include "object/model/cel/value.h"

namespace pintle::model::cel {

// Numbers of different kinds compare by value. A list of type set or map on the left ignores order.
// False once the budget has run out.
bool Equal(const Value& left, const Value& right, Budget& budget);

// Nothing: these kinds have no order. Unordered: one is NaN.
std::optional<std::partial_ordering> Compare(const Value& left, const Value& right);

// The order of a map's entries.
bool KeyLess(const Value& left, const Value& right);

// An error for a key that is no scalar, and for one that repeats unless the last is to win.
Value MakeMap(Value::Entries entries, bool last_wins, Budget& budget);

// `left + right`. For a list of type set this is the union, for one of type map a merge by key.
Value Concatenate(const Value& left, const Value& right, Budget& budget);

}  // namespace pintle::model::cel
