#include "object/model/cel/value_text.h"

#include <charconv>
#include <cmath>
#include <cstdlib>
#include <string>

#include "absl/time/time.h"
#include "object/model/cel/utf8.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

// The fewest digits that read back as the same number.
std::string ShortestText(double number, std::chars_format format) {
  char text[400];
  return {text, std::to_chars(text, text + sizeof text, number, format).ptr};
}

// As Go's %g.
std::string DoubleText(double number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number > 0 ? "+Inf" : "-Inf";
  const double size = std::abs(number);
  const bool is_plain = size == 0 || (size >= 1e-4 && size < 1e6);
  return ShortestText(number, is_plain ? std::chars_format::fixed : std::chars_format::scientific);
}

}  // namespace

Value ConversionError(const Value& from, Kind to) {
  return Value::Error(
      StrCat("type conversion error from '", from.type_name(), "' to '", KindName(to), "'"));
}

Value ToStringValue(const Value& value) {
  switch (value.kind()) {
    case Kind::kString:
      return value;
    case Kind::kBytes:
      if (IsValidUtf8(value.text())) return Value::String(std::string(value.text()));
      return Value::Error("invalid UTF-8 in bytes, cannot convert to string");
    case Kind::kType:
      return Value::Borrowing(Kind::kString, value.text());
    case Kind::kNull:
      return Value::String("null");
    case Kind::kBool:
      return Value::String(value.is_true() ? "true" : "false");
    case Kind::kInt:
      return Value::String(StrCat(value.integer()));
    case Kind::kUint:
      return Value::String(StrCat(value.unsigned_integer()));
    case Kind::kDouble:
      return Value::String(DoubleText(value.real()));
    case Kind::kDuration: {
      const std::lldiv_t parts = std::lldiv(value.integer(), 1'000'000'000);
      const double seconds = static_cast<double>(parts.quot) + static_cast<double>(parts.rem) / 1e9;
      return Value::String(ShortestText(seconds, std::chars_format::fixed) + "s");
    }
    case Kind::kTimestamp:
      return Value::String(
          absl::FormatTime("%E4Y-%m-%dT%H:%M:%E*SZ", value.time(), absl::UTCTimeZone()));
    default:
      return ConversionError(value, Kind::kString);
  }
}

}  // namespace pintle::model::cel
