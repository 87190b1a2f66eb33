// Timestamps and durations: arithmetic and their parts.
#include <re2/re2.h>
#include <unistd.h>

#include <string>

#include "absl/time/civil_time.h"
#include "object/model/cel/library/overload.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

// "+05:30", or a name from the system's time zone database.
std::optional<absl::CivilSecond> LocalTime(absl::Time time, const std::string& zone_name) {
  static const re2::RE2& offset = *new re2::RE2("([+-]?)(\\d{1,2}):(\\d{1,2})");
  static const re2::RE2& name = *new re2::RE2("[A-Z][-+\\w]*(/[-+\\w]+)*");
  std::string sign;
  int hours = 0, minutes = 0;
  if (re2::RE2::FullMatch(zone_name, offset, &sign, &hours, &minutes))
    time += absl::Minutes(hours * 60 + minutes) * (sign == "-" ? -1 : 1);
  absl::TimeZone zone = absl::UTCTimeZone();
  if (!Contains(zone_name, ":") && !zone_name.empty() && zone_name != "UTC") {
    // Abseil would open any path, and remembers every name that it is given.
    if (!re2::RE2::FullMatch(zone_name, name) ||
        access(("/usr/share/zoneinfo/" + zone_name).c_str(), R_OK) != 0 ||
        !absl::LoadTimeZone(zone_name, &zone))
      return std::nullopt;
  } else if (Contains(zone_name, ":") && !re2::RE2::FullMatch(zone_name, offset)) {
    return std::nullopt;
  }
  return absl::ToCivilSecond(time, zone);
}

using TimePart = int64_t (*)(absl::CivilSecond time);

template <TimePart Part>
Value PartOfTimestamp(const Call& call) {
  constexpr uint64_t kZoneLookupSteps = 50;
  const std::string zone(call.size() == 2 ? call[1].text().substr(0, 256) : "");
  if (!zone.empty()) call.budget.Step(kZoneLookupSteps);
  const std::optional<absl::CivilSecond> local = LocalTime(call[0].time(), zone);
  if (!local) return Value::Error(StrCat("unknown time zone ", zone));
  if constexpr (Part == nullptr) {
    return Value::Int(
        absl::ToInt64Milliseconds(call[0].time() - absl::FromUnixSeconds(call[0].integer())));
  } else {
    return Value::Int(Part(*local));
  }
}

int64_t Year(absl::CivilSecond time) { return time.year(); }
int64_t MonthFromZero(absl::CivilSecond time) { return time.month() - 1; }
int64_t Day(absl::CivilSecond time) { return time.day(); }
int64_t DayFromZero(absl::CivilSecond time) { return time.day() - 1; }
int64_t DayOfYear(absl::CivilSecond time) { return absl::GetYearDay(time) - 1; }
int64_t DaysSinceSunday(absl::CivilSecond time) {
  return (static_cast<int>(absl::GetWeekday(time)) + 1) % 7;
}
int64_t Hour(absl::CivilSecond time) { return time.hour(); }
int64_t Minute(absl::CivilSecond time) { return time.minute(); }
int64_t Second(absl::CivilSecond time) { return time.second(); }

template <int64_t MillisPerUnit>
Value DurationIn(const Call& call) {
  return Value::Int(call[0].integer() / 1'000'000 / MillisPerUnit);
}

template <size_t Timestamp, int Sign>
Value Shift(const Call& call) {
  return Value::Timestamp(call[Timestamp].time() +
                          Sign * absl::Nanoseconds(call[1 - Timestamp].integer()));
}

Value TimeBetween(const Call& call) {
  const absl::Duration difference = call[0].time() - call[1].time();
  const int64_t nanos = absl::ToInt64Nanoseconds(difference);
  return absl::Nanoseconds(nanos) == difference ? Value::Duration(nanos)
                                                : Value::Error("integer overflow");
}

}  // namespace

Library TimeLibrary() {
  Library library = {{"_+_", "(timestamp, duration) timestamp", Shift<0, 1>},
                     {"_+_", "(duration, timestamp) timestamp", Shift<1, 1>},
                     {"_-_", "(timestamp, duration) timestamp", Shift<0, -1>},
                     {"_-_", "(timestamp, timestamp) duration", TimeBetween},
                     {"getHours", "duration.() int", DurationIn<3'600'000>},
                     {"getMinutes", "duration.() int", DurationIn<60'000>},
                     {"getSeconds", "duration.() int", DurationIn<1000>},
                     {"getMilliseconds", "duration.() int", DurationIn<1>}};
  for (const auto& [name, function] : {std::pair("getFullYear", &PartOfTimestamp<Year>),
                                       std::pair("getMonth", &PartOfTimestamp<MonthFromZero>),
                                       std::pair("getDate", &PartOfTimestamp<Day>),
                                       std::pair("getDayOfMonth", &PartOfTimestamp<DayFromZero>),
                                       std::pair("getDayOfYear", &PartOfTimestamp<DayOfYear>),
                                       std::pair("getDayOfWeek", &PartOfTimestamp<DaysSinceSunday>),
                                       std::pair("getHours", &PartOfTimestamp<Hour>),
                                       std::pair("getMinutes", &PartOfTimestamp<Minute>),
                                       std::pair("getSeconds", &PartOfTimestamp<Second>),
                                       std::pair("getMilliseconds", &PartOfTimestamp<nullptr>)}) {
    library.push_back({name, "timestamp.() int", function});
    library.push_back({name, "timestamp.(string) int", function});
  }
  return library;
}

}  // namespace pintle::model::cel
