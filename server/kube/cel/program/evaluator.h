// Evaluates a checked tree. Pure; any thread.
#pragma once

#include <span>

#include "server/kube/cel/ast.h"
#include "server/kube/cel/budget.h"
#include "server/kube/cel/value.h"

namespace pintle::server::kube::cel {

// `slots` holds the variables, and has room for those of macros. The result means nothing unless
// the budget is ok() afterwards.
Value Evaluate(const Node& root, std::span<Value> slots, Budget& budget);

}  // namespace pintle::server::kube::cel
