// Conversions between the built-in types. Pure; any thread.
#pragma once

#include "server/kube/cel/value.h"

namespace pintle::server::kube::cel {

// string(value). An error, which has a text too, for what is no scalar.
Value ToStringValue(const Value& value);

}  // namespace pintle::server::kube::cel
