#include "object/model/kinds/batch/cron_schedule.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "base/go_duration.h"
#include "object/text.h"

namespace pintle::model {
namespace {

struct CronField {
  int least = 0;
  int most = 0;
  std::span<const std::string_view> names = {};  // of `least` and what follows it
};

constexpr std::string_view kMonths[] = {"jan", "feb", "mar", "apr", "may", "jun",
                                        "jul", "aug", "sep", "oct", "nov", "dec"};
constexpr std::string_view kDays[] = {"sun", "mon", "tue", "wed", "thu", "fri", "sat"};
constexpr CronField kCronFields[] = {{0, 59}, {0, 23}, {1, 31}, {1, 12, kMonths}, {0, 6, kDays}};

// Both of the next two give what is wrong, or nothing.
std::string ReadCronNumber(const std::string& text, const CronField& field, int64_t& value) {
  const std::string lower = absl::AsciiStrToLower(text);
  const auto name = std::find(field.names.begin(), field.names.end(), lower);
  if (name != field.names.end()) {
    value = field.least + static_cast<int>(name - field.names.begin());
    return {};
  }
  if (ParseInteger(text, value))
    return value >= 0 ? "" : StrCat("negative number (", value, ") not allowed: ", text);
  return "failed to parse int from " + text + ": strconv.Atoi: parsing \"" + text +
         "\": invalid syntax";
}

// "*", "5", "1-5", each with "/2" behind it or not.
std::string CheckCronRange(const std::string& text, const CronField& field) {
  const std::vector<std::string> parts = absl::StrSplit(text, '/');
  const std::vector<std::string> ends = absl::StrSplit(parts[0], '-');
  int64_t first = field.least;
  int64_t last = field.most;
  if (ends[0] != "*" && ends[0] != "?") {
    if (ends.size() > 2) return "too many hyphens: " + text;
    std::string wrong = ReadCronNumber(ends[0], field, first);
    last = first;
    if (wrong.empty() && ends.size() == 2) wrong = ReadCronNumber(ends[1], field, last);
    if (!wrong.empty()) return wrong;
  }
  int64_t step = 1;
  if (parts.size() > 2) return "too many slashes: " + text;
  if (parts.size() == 2) {
    if (const std::string wrong = ReadCronNumber(parts[1], {}, step); !wrong.empty()) return wrong;
    if (ends.size() == 1) last = field.most;
  }
  const auto number = [](int64_t value) { return "(" + std::to_string(value) + ")"; };
  if (first < field.least) {
    return "beginning of range " + number(first) + " below minimum " + number(field.least) + ": " +
           text;
  }
  if (last > field.most) {
    return "end of range " + number(last) + " above maximum " + number(field.most) + ": " + text;
  }
  if (first > last) {
    return "beginning of range " + number(first) + " beyond end of range " + number(last) + ": " +
           text;
  }
  return step == 0 ? "step of range should be a positive number: " + text : "";
}

std::string CheckNamedSchedule(const std::string& name) {
  static constexpr std::string_view kNames[] = {"@yearly", "@annually", "@monthly", "@weekly",
                                                "@daily",  "@midnight", "@hourly"};
  if (std::find(std::begin(kNames), std::end(kNames), name) != std::end(kNames)) return {};
  constexpr std::string_view kEvery = "@every ";
  if (!name.starts_with(kEvery)) return "unrecognized descriptor: " + name;
  const std::string length = name.substr(kEvery.size());
  if (base::ParseGoDuration(length)) return {};
  return "failed to parse duration " + name + ": time: invalid duration \"" + length + "\"";
}

}  // namespace

std::string CheckCronSchedule(const std::string& schedule) {
  std::string text = schedule;
  if (text.starts_with("TZ=") || text.starts_with("CRON_TZ=")) {
    const size_t space = text.find(' ');
    text = std::string(Trim(std::string_view(schedule).substr(std::min(space, schedule.size()))));
  }
  if (text.starts_with('@')) return CheckNamedSchedule(text);
  const std::vector<std::string> fields =
      absl::StrSplit(text, absl::ByAnyChar(" \t\n\v\f\r"), absl::SkipEmpty());
  if (fields.size() != std::size(kCronFields)) {
    const std::string all = Join(fields, " ");
    return "expected exactly 5 fields, found " + std::to_string(fields.size()) + ": [" + all + "]";
  }
  for (size_t i = 0; i < fields.size(); ++i) {
    for (const absl::string_view range : absl::StrSplit(fields[i], ',', absl::SkipEmpty())) {
      const std::string wrong = CheckCronRange(std::string(range), kCronFields[i]);
      if (!wrong.empty()) return wrong;
    }
  }
  return {};
}

}  // namespace pintle::model
