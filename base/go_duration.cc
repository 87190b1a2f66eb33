#include "base/go_duration.h"

#include <algorithm>
#include <limits>

#include "absl/numeric/int128.h"

namespace pintle::base {
namespace {

struct DurationUnit {
  std::string_view symbol;
  int64_t nanos;
};
constexpr DurationUnit kDurationUnits[] = {
    {"ns", 1},         {"us", 1000},         {"μs", 1000},          {"µs", 1000},
    {"ms", 1'000'000}, {"s", 1'000'000'000}, {"m", 60'000'000'000}, {"h", 3'600'000'000'000}};

std::string_view TakeSpan(std::string_view& text, size_t length) {
  const std::string_view span = text.substr(0, length);
  text.remove_prefix(span.size());
  return span;
}

std::string_view TakeDigits(std::string_view& text) {
  return TakeSpan(text, text.find_first_not_of("0123456789"));
}

// One number with its unit.
std::optional<absl::int128> TakeDurationPart(std::string_view& text) {
  const std::string_view whole = TakeDigits(text);
  std::string_view fraction;
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    fraction = TakeDigits(text).substr(0, 18);
  }
  const auto* unit = std::ranges::find(
      kDurationUnits, TakeSpan(text, text.find_first_of(".0123456789")), &DurationUnit::symbol);
  if ((whole.empty() && fraction.empty()) || unit == std::end(kDurationUnits)) return std::nullopt;
  absl::int128 count = 0, numerator = 0, denominator = 1;
  for (const char digit : whole) {
    count = count * 10 + (digit - '0');
    if (count > std::numeric_limits<uint64_t>::max()) return std::nullopt;
  }
  for (const char digit : fraction) {
    numerator = numerator * 10 + (digit - '0');
    denominator *= 10;
  }
  return count * unit->nanos + numerator * unit->nanos / denominator;
}

}  // namespace

std::optional<absl::Duration> ParseGoDuration(std::string_view text) {
  const int sign = text.starts_with('-') ? -1 : 1;
  if (sign < 0 || text.starts_with('+')) text.remove_prefix(1);
  if (text == "0") return absl::ZeroDuration();
  absl::int128 total = 0;
  do {
    const std::optional<absl::int128> part = TakeDurationPart(text);
    if (!part) return std::nullopt;
    total += sign * *part;
    if (total != static_cast<int64_t>(total)) return std::nullopt;
  } while (!text.empty());
  return absl::Nanoseconds(static_cast<int64_t>(total));
}

}  // namespace pintle::base
