#include "object/durations.h"

#include <algorithm>
#include <cstdint>
#include <limits>

#include "absl/numeric/int128.h"
#include "absl/strings/str_cat.h"

namespace pintle::inline object {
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

std::optional<int64_t> NarrowNanos(absl::int128 nanos) {
  if (nanos != static_cast<int64_t>(nanos)) return std::nullopt;
  return static_cast<int64_t>(nanos);
}

// "3h12m", or "3h" when nothing is left over.
std::string TwoUnits(int64_t large, const char* large_unit, int64_t small, const char* small_unit) {
  if (small == 0) return absl::StrCat(large, large_unit);
  return absl::StrCat(large, large_unit, small, small_unit);
}

}  // namespace

std::optional<int64_t> ParseGoDuration(std::string_view text) {
  const int sign = text.starts_with('-') ? -1 : 1;
  if (sign < 0 || text.starts_with('+')) text.remove_prefix(1);
  if (text == "0") return 0;
  absl::int128 total = 0;
  do {
    const std::optional<absl::int128> part = TakeDurationPart(text);
    if (!part) return std::nullopt;
    total += sign * *part;
    if (!NarrowNanos(total)) return std::nullopt;
  } while (!text.empty());
  return NarrowNanos(total);
}

std::string HumanDuration(absl::Duration duration) {
  const int64_t seconds = duration / absl::Seconds(1);
  if (seconds < -1) return "<invalid>";
  if (seconds < 0) return "0s";
  if (seconds < 120) return absl::StrCat(seconds, "s");
  const int64_t minutes = seconds / 60;
  if (minutes < 10) return TwoUnits(minutes, "m", seconds % 60, "s");
  if (minutes < 180) return absl::StrCat(minutes, "m");
  const int64_t hours = minutes / 60;
  if (hours < 8) return TwoUnits(hours, "h", minutes % 60, "m");
  if (hours < 48) return absl::StrCat(hours, "h");
  const int64_t days = hours / 24;
  if (hours < 24 * 8) return TwoUnits(days, "d", hours % 24, "h");
  if (days < 365 * 2) return absl::StrCat(days, "d");
  if (days < 365 * 8) return TwoUnits(days / 365, "y", days % 365, "d");
  return absl::StrCat(days / 365, "y");
}

}  // namespace pintle::inline object
