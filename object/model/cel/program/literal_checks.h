// What is known of an expression before it runs: lists and maps must not mix types, and constant
// conversions, patterns and format strings must be valid. Keeps what it computes in the tree.
// Pure; any thread.
#pragma once

#include <optional>

#include "object/model/cel/ast.h"
#include "object/model/cel/environment.h"

namespace pintle::model::cel {

// `root` has passed the checker.
std::optional<CompileError> CheckLiterals(const Environment& environment, CompileBudget& budget,
                                          Node& root);

}  // namespace pintle::model::cel
