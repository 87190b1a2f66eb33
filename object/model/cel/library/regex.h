// Regular expressions in RE2's syntax, which is Go's. Pure; any thread.
#pragma once

#include <memory>
#include <string_view>

#include "object/model/cel/environment.h"

namespace pintle::model::cel {

// Never null, but perhaps not ok(). Takes its size from `budget`, which may become negative.
std::shared_ptr<const re2::RE2> CompileRegex(std::string_view pattern, CompileBudget& budget);

}  // namespace pintle::model::cel
