// Kubernetes' list functions, and cel-go's extensions for sets and lists. Pure; any thread.
#pragma once

#include "server/kube/cel/budget.h"
#include "server/kube/cel/value.h"

namespace pintle::server::kube::cel {

// The list of the first values, in the order of the second ones.
Value SortedBySecond(Value::Entries pairs, Budget& budget);

}  // namespace pintle::server::kube::cel
