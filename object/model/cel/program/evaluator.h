// Evaluates a checked tree. Pure; any thread.
#pragma once

#include <span>

#include "object/model/cel/ast.h"
#include "object/model/cel/budget.h"
#include "object/model/cel/value.h"

namespace pintle::model::cel {

// `slots` holds the variables, and has room for those of macros. The result means nothing unless
// the budget is ok() afterwards.
Value Evaluate(const Node& root, std::span<Value> slots, Budget& budget);

}  // namespace pintle::model::cel
