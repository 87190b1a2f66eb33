// What is known of an expression before it runs: lists and maps must not mix types, and constant
// conversions, patterns and format strings must be valid. Keeps what it computes in the tree.
// Pure; any thread.
#pragma once

#include <optional>

#include "server/kube/cel/ast.h"
#include "server/kube/cel/environment.h"

namespace pintle::server::kube::cel {

// `root` has passed the checker.
std::optional<CompileError> CheckLiterals(const Environment& environment, CompileBudget& budget,
                                          Node& root);

}  // namespace pintle::server::kube::cel
