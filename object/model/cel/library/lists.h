// Kubernetes' list functions, and cel-go's extensions for sets and lists. Pure; any thread.
#pragma once

#include "object/model/cel/budget.h"
#include "object/model/cel/value.h"

namespace pintle::model::cel {

// The list of the first values, in the order of the second ones.
Value SortedBySecond(Value::Entries pairs, Budget& budget);

}  // namespace pintle::model::cel
