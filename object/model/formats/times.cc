#include "object/model/formats/times.h"

#include <re2/re2.h>

#include <algorithm>
#include <limits>
#include <string>

#include "absl/numeric/int128.h"
#include "absl/time/civil_time.h"
#include "base/go_duration.h"
#include "object/text.h"
#include "object/times.h"

namespace pintle::model {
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

}  // namespace

std::optional<int64_t> ParseSchemaDuration(std::string_view text) {
  if (const auto duration = base::ParseGoDuration(text)) return absl::ToInt64Nanoseconds(*duration);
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
    const absl::int128 sum = absl::int128(count) * unit->nanos + total.value_or(0);
    if (sum > std::numeric_limits<int64_t>::max()) return std::nullopt;
    total = static_cast<int64_t>(sum);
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
  if (!re2::RE2::FullMatch({text.data(), text.size()}, shape)) return std::nullopt;
  const std::optional<absl::Time> time = ParseTime(text);
  if (!time) return std::nullopt;
  return absl::UnixEpoch() + absl::Floor(*time - absl::UnixEpoch(), absl::Nanoseconds(1));
}

}  // namespace pintle::model
