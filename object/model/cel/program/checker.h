// The type checker: resolves names and overloads, and gives each node its type. Pure; any thread.
#pragma once

#include <optional>
#include <vector>

#include "object/model/cel/ast.h"
#include "object/model/cel/environment.h"

namespace pintle::model::cel {

struct CheckResult {
  std::optional<CompileError> error;
  size_t slots = 0;        // variables at one time, those of the environment first
  std::vector<bool> used;  // for each variable of the environment
};

CheckResult Check(const Environment& environment, size_t tokens, Node& root);

}  // namespace pintle::model::cel
