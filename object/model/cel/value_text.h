// Values as strings, and the error of a failed conversion. Pure; any thread.
#pragma once

#include "object/model/cel/value.h"

namespace pintle::model::cel {

Value ConversionError(const Value& from, Kind to);

// string(value). An error, which has a text too, for what is no scalar.
Value ToStringValue(const Value& value);

}  // namespace pintle::model::cel
