#include "base/human_units.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "base/go_duration.h"

namespace pintle::base {
namespace {

constexpr std::string_view kDecimalCharacters = "0123456789.";

}  // namespace

std::optional<absl::Duration> ParseDurationWithDays(std::string_view text) {
  const size_t unit = text.find_first_not_of(kDecimalCharacters);
  if (unit == std::string_view::npos || text[unit] != 'd') return ParseGoDuration(text);
  const auto days = ParseGoDuration(std::string(text.substr(0, unit)) + "h");
  const auto rest = ParseGoDuration("0s" + std::string(text.substr(unit + 1)));
  if (!days || !rest) return std::nullopt;
  const absl::Duration total = *days * 24 + *rest;
  if (total > absl::Nanoseconds(INT64_MAX)) return std::nullopt;  // as in Go
  return total;
}

std::optional<int64_t> ParseByteSize(std::string_view text) {
  using Unit = std::pair<std::string_view, double>;
  constexpr auto kUnits = std::to_array<Unit>({{"b", 1},
                                               {"kb", 1e3},
                                               {"mb", 1e6},
                                               {"gb", 1e9},
                                               {"tb", 1e12},
                                               {"kib", 0x1p10},
                                               {"mib", 0x1p20},
                                               {"gib", 0x1p30},
                                               {"tib", 0x1p40}});
  const size_t digits = std::min(text.find_first_not_of(kDecimalCharacters), text.size());
  std::string symbol = absl::AsciiStrToLower(std::string(text.substr(digits)));
  if (symbol.starts_with(' ')) symbol.erase(0, 1);
  if (symbol.ends_with('i')) symbol += 'b';
  const auto* unit = std::ranges::find(kUnits, symbol, &Unit::first);
  double count = 0;
  if (unit == kUnits.end() || !absl::SimpleAtod(std::string(text.substr(0, digits)), &count))
    return std::nullopt;
  const double bytes = count * unit->second;
  // Zero often means "no limit", so nothing is rounded to it. A double is exact up to 2^53.
  if ((bytes > 0 && bytes < 1) || bytes > 0x1p53) return std::nullopt;
  return std::llround(bytes);
}

}  // namespace pintle::base
