#include <charconv>
#include <cmath>
#include <optional>
#include <string>

#include "absl/strings/numbers.h"
#include "base/go_bool.h"
#include "base/go_duration.h"
#include "object/model/cel/library/overload.h"
#include "object/model/cel/value_text.h"
#include "object/model/formats/times.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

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
  const std::optional<bool> truth = base::ParseGoBool(call[0].text());
  return truth ? Value::Bool(*truth) : ConversionError(call[0], Kind::kBool);
}

Value ParseDuration(const Call& call) {
  const std::optional<absl::Duration> duration = base::ParseGoDuration(call.Scan(0));
  return duration ? Value::Duration(absl::ToInt64Nanoseconds(*duration))
                  : ConversionError(call[0], Kind::kDuration);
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

}  // namespace pintle::model::cel
