#include "server/kube/formats/times.h"

#include <re2/re2.h>

#include <algorithm>
#include <limits>
#include <string>

#include "absl/numeric/int128.h"
#include "absl/time/civil_time.h"
#include "server/kube/meta/text.h"

namespace pintle::server::kube {
namespace {

constexpr int64_t kSecond = 1'000'000'000;
constexpr int64_t kHour = 3600 * kSecond;

struct TimeUnit {
  std::string_view symbol, abbreviation, word;  // a word may have any ending
  int64_t nanos;
};
constexpr TimeUnit kTimeUnits[] = {
    {"ns", "ns", "nano", 1},          {"us", "µs", "micro", 1000},
    {"μs", "µs", "micro", 1000},      {"µs", "µs", "micro", 1000},
    {"ms", "ms", "milli", 1'000'000}, {"s", "s", "sec", kSecond},
    {"m", "m", "min", 60 * kSecond},  {"h", "hr", "hour", kHour},
    {"d", "d", "day", 24 * kHour},    {"w", "wk", "week", kHour * 24 * 7}};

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
      kTimeUnits, TakeSpan(text, text.find_first_of(".0123456789")), &TimeUnit::symbol);
  if ((whole.empty() && fraction.empty()) || unit == std::end(kTimeUnits) || unit->nanos > kHour)
    return std::nullopt;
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

std::optional<int64_t> ParseSchemaDuration(std::string_view text) {
  if (const std::optional<int64_t> nanos = ParseGoDuration(text)) return nanos;
  static const re2::RE2& part = *new re2::RE2("(\\d+)\\s*([A-Za-zµ]+)");
  re2::StringPiece rest(text.data(), text.size());
  std::optional<int64_t> total;
  std::string digits, name;
  while (re2::RE2::FindAndConsume(&rest, part, &digits, &name)) {
    int64_t count = 0;
    if (!ParseInteger(digits, count)) return std::nullopt;
    name = Lower(name);
    const auto* unit = std::ranges::find_if(kTimeUnits, [&](const TimeUnit& each) {
      return name == each.symbol || name == each.abbreviation || name.starts_with(each.word);
    });
    if (unit == std::end(kTimeUnits)) continue;
    total = NarrowNanos(absl::int128(count) * unit->nanos + total.value_or(0));
    if (!total) break;
  }
  return total;
}

std::optional<absl::Time> ParseDate(std::string_view text) {
  static const re2::RE2& shape = *new re2::RE2("(\\d{4})-(\\d\\d)-(\\d\\d)");
  int year = 0, month = 0, day = 0;
  if (!re2::RE2::FullMatch({text.data(), text.size()}, shape, &year, &month, &day))
    return std::nullopt;
  const absl::CivilDay date(year, month, day);
  if (date.month() != month || date.day() != day) return std::nullopt;
  return absl::FromCivil(date, absl::UTCTimeZone());
}

std::optional<absl::Time> ParseRfc3339(std::string_view text) {
  // Abseil alone also takes lower case, leap seconds, white space and "infinite-future".
  static const re2::RE2& shape = *new re2::RE2(
      "\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:[0-5]\\d(?:\\.\\d+)?(?:Z|[+-]\\d\\d:\\d\\d)");
  absl::Time time;
  if (!re2::RE2::FullMatch({text.data(), text.size()}, shape) ||
      !absl::ParseTime(absl::RFC3339_full, std::string(text), &time, nullptr))
    return std::nullopt;
  return absl::UnixEpoch() + absl::Floor(time - absl::UnixEpoch(), absl::Nanoseconds(1));
}

}  // namespace pintle::server::kube
