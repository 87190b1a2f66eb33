// string.format(), in the locale en_US. Pure; any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "object/model/cel/budget.h"
#include "object/model/cel/value.h"

namespace pintle::model::cel {

Value FormatString(std::string_view format, const Value& arguments, Budget& budget);

// Why `format` cannot take arguments of these types; empty: it can.
std::string CheckFormatString(std::string_view format, std::span<const Type* const> arguments);

std::string QuoteString(std::string_view text);

}  // namespace pintle::model::cel
