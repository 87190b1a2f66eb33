#include "server/kube/cel/library/conversions.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <string>

#include "absl/strings/numbers.h"
#include "object/durations.h"
#include "object/text.h"
#include "server/kube/cel/library/overload.h"
#include "server/kube/cel/utf8.h"
#include "server/kube/formats/times.h"

namespace pintle::server::kube::cel {
namespace {

Value ConversionError(const Value& from, Kind to) {
  return Value::Error(
      StrCat("type conversion error from '", from.type_name(), "' to '", KindName(to), "'"));
}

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

template <typename Number>
bool ReadWhole(std::string_view text, Number& number) {
  if (std::is_signed_v<Number> && text.starts_with('+') && !text.starts_with("+-"))
    text.remove_prefix(1);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

Value ToInt(const Call& call) {
  const Value& from = call[0];
  int64_t number = from.integer();  // right for an int, a duration and a timestamp
  if (from.is(Kind::kString) && !ReadWhole(call.Scan(0), number))
    return ConversionError(from, Kind::kInt);
  if (from.is(Kind::kUint) && number < 0) return Value::Error("integer overflow");
  if (!from.is(Kind::kDouble)) return Value::Int(number);
  if (!(std::abs(from.real()) < 0x1p63)) return Value::Error("integer overflow");
  return Value::Int(static_cast<int64_t>(from.real()));
}

Value ToUint(const Call& call) {
  const Value& from = call[0];
  uint64_t number = from.unsigned_integer();
  if (from.is(Kind::kString) && !ReadWhole(call.Scan(0), number))
    return ConversionError(from, Kind::kUint);
  const bool is_real = from.is(Kind::kDouble);
  if (is_real ? !(from.real() >= 0 && from.real() < 0x1p64)
              : from.is(Kind::kInt) && from.integer() < 0)
    return Value::Error("unsigned integer overflow");
  return Value::Uint(is_real ? static_cast<uint64_t>(from.real()) : number);
}

Value ToDouble(const Call& call) {
  const Value& from = call[0];
  if (from.is(Kind::kInt)) return Value::Double(static_cast<double>(from.integer()));
  if (from.is(Kind::kUint)) return Value::Double(static_cast<double>(from.unsigned_integer()));
  if (from.is(Kind::kDouble)) return from;
  double number = 0;
  return ReadWhole(call.Scan(0), number) ? Value::Double(number)
                                         : ConversionError(from, Kind::kDouble);
}

Value ParseBool(const Call& call) {
  constexpr std::string_view kWords[] = {"0", "f", "F", "false", "False", "FALSE",
                                         "1", "t", "T", "true",  "True",  "TRUE"};
  const auto* word = std::ranges::find(kWords, call[0].text());
  if (word == std::end(kWords)) return ConversionError(call[0], Kind::kBool);
  return Value::Bool(word - kWords >= 6);
}

Value ParseDuration(const Call& call) {
  const std::optional<int64_t> nanos = object::ParseGoDuration(call.Scan(0));
  return nanos ? Value::Duration(*nanos) : ConversionError(call[0], Kind::kDuration);
}

Value ParseTimestamp(const Call& call) {
  const std::optional<absl::Time> time = ParseRfc3339(call.Scan(0));
  return time ? Value::Timestamp(*time) : ConversionError(call[0], Kind::kTimestamp);
}

Value Unchanged(const Call& call) { return call[0]; }

Value Stringify(const Call& call) {
  if (call[0].is(Kind::kBytes)) call.budget.Allocate(call[0].text().size());
  return ToStringValue(call[0]);
}

Value ToBytes(const Call& call) {
  call.budget.Allocate(call[0].text().size());
  return Value::Bytes(std::string(call[0].text()));
}

Estimate Encodes(Extents arguments) {
  const Size size = arguments[0].size;
  return {ScanCost(size.max), Size{size.min, SaturatingMultiply(size.max, 4)}};
}

}  // namespace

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

Library ConversionLibrary() {
  return {
      {"int", "(T) int", ToInt, nullptr, "int uint double string duration timestamp"},
      {"uint", "(T) uint", ToUint, nullptr, "int uint double string"},
      {"double", "(T) double", ToDouble, nullptr, "int uint double string"},
      {"bool", "(bool) bool", Unchanged},
      {"bool", "(string) bool", ParseBool},
      {"string", "(T) string", Stringify, nullptr,
       "string bool int uint double duration timestamp"},
      {"string", "(bytes) string", Stringify, RewritesFirst},
      {"bytes", "(bytes) bytes", Unchanged},
      {"bytes", "(string) bytes", ToBytes, Encodes},
      {"duration", "(duration) duration", Unchanged},
      {"duration", "(string) duration", ParseDuration},
      {"timestamp", "(timestamp) timestamp", Unchanged},
      {"timestamp", "(string) timestamp", ParseTimestamp},
      {"timestamp", "(int) timestamp",
       [](const Call& call) { return Value::Timestamp(absl::FromUnixSeconds(call[0].integer())); }},
      {"dyn", "(A) dyn", Unchanged},
      {"type", "(A) type",
       [](const Call& call) { return Value::Borrowing(Kind::kType, call[0].type_name()); }}};
}

}  // namespace pintle::server::kube::cel
