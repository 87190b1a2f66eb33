#include "object/times.h"

#include <cstdint>
#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"

namespace pintle::inline object {
namespace {

constexpr std::string_view kSecondsLayout = "2006-01-02T15:04:05Z07:00";
constexpr std::string_view kMicrosLayout = "2006-01-02T15:04:05.000000Z07:00";

// Walks a time text by its layout and remembers the first place that does not fit.
class TimeReader {
 public:
  TimeReader(std::string_view text, std::string_view layout)
      : text_(text), rest_(text), layout_(layout) {}

  int Digits(std::string_view element) {
    int value = 0;
    for (size_t i = 0; i < element.size(); ++i) {
      if (i >= rest_.size() || !absl::ascii_isdigit(rest_[i])) return Fail(element);
      value = value * 10 + (rest_[i] - '0');
    }
    rest_.remove_prefix(element.size());
    return value;
  }

  void Literal(char expected) {
    if (rest_.empty() || rest_[0] != expected) {
      Fail(std::string_view(&layout_[layout_.find(expected)], 1));
      return;
    }
    rest_.remove_prefix(1);
  }

  // Nanoseconds behind the point; any number of digits when `digits` is 0, and none is fine too.
  int64_t Fraction(size_t digits) {
    if (rest_.size() < 2 || rest_[0] != '.' || !absl::ascii_isdigit(rest_[1])) {
      if (digits > 0) Fail(".000000");
      return 0;
    }
    size_t count = 0;
    int64_t nanos = 0;
    while (1 + count < rest_.size() && absl::ascii_isdigit(rest_[1 + count])) {
      if (count < 9) nanos = nanos * 10 + (rest_[1 + count] - '0');
      ++count;
    }
    if (digits > 0 && count != digits) {
      Fail(".000000");
      return 0;
    }
    for (size_t i = count; i < 9; ++i) nanos *= 10;
    rest_.remove_prefix(1 + count);
    return nanos;
  }

  // Seconds east of UTC.
  int Zone() {
    constexpr std::string_view kElement = "Z07:00";
    if (!rest_.empty() && rest_[0] == 'Z') {
      rest_.remove_prefix(1);
      return 0;
    }
    if (rest_.size() < 6 || (rest_[0] != '+' && rest_[0] != '-') || rest_[3] != ':') {
      return Fail(kElement);
    }
    const int sign = rest_[0] == '-' ? -1 : 1;
    rest_.remove_prefix(1);
    const int hours = Digits("00");
    Literal(':');
    const int minutes = Digits("00");
    return sign * (hours * 3600 + minutes * 60);
  }

  void OutOfRange(std::string_view what) {
    if (!error_.empty()) return;
    error_ = "parsing time \"" + std::string(text_) + "\": " + std::string(what) + " out of range";
  }

  void End() {
    if (error_.empty() && !rest_.empty()) {
      error_ =
          "parsing time \"" + std::string(text_) + "\": extra text: \"" + std::string(rest_) + "\"";
    }
  }

  const std::string& error() const { return error_; }

 private:
  int Fail(std::string_view element) {
    if (error_.empty()) {
      error_ = "parsing time \"" + std::string(text_) + "\" as \"" + std::string(layout_) +
               "\": cannot parse \"" + std::string(rest_) + "\" as \"" + std::string(element) +
               "\"";
    }
    rest_ = {};
    return 0;
  }

  std::string_view text_, rest_, layout_;
  std::string error_;
};

// As nearly all times in objects are: valid, in UTC and without a fraction. Leap days are left out.
bool IsPlainUtcTime(std::string_view text) {
  constexpr std::string_view kLowest = "1000-00-00T00:00:00Z", kHighest = "9999-19-39T29:59:59Z";
  constexpr int kDays[] = {0, 31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
  if (text.size() != kLowest.size()) return false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] < kLowest[i] || text[i] > kHighest[i]) return false;
  }
  const auto number = [text](size_t at) { return (text[at] - '0') * 10 + (text[at + 1] - '0'); };
  const int month = number(5), day = number(8);
  return month <= 12 && day >= 1 && day <= kDays[month] && number(11) <= 23;
}

absl::Status ReadTime(std::string_view text, bool micros, absl::Time& time) {
  if (text.size() > 64) return absl::InvalidArgumentError("time text is too long");
  TimeReader reader(text, micros ? kMicrosLayout : kSecondsLayout);
  const int year = reader.Digits("2006");
  reader.Literal('-');
  const int month = reader.Digits("01");
  reader.Literal('-');
  const int day = reader.Digits("02");
  reader.Literal('T');
  const int hour = reader.Digits("15");
  reader.Literal(':');
  const int minute = reader.Digits("04");
  reader.Literal(':');
  const int second = reader.Digits("05");
  const int64_t nanos = reader.Fraction(micros ? 6 : 0);
  const int zone = reader.Zone();
  reader.End();
  if (month < 1 || month > 12) reader.OutOfRange("month");
  const absl::CivilSecond civil(year, month, day, hour, minute, second);
  if (civil.month() != month || civil.day() != day) reader.OutOfRange("day");
  if (hour > 23) reader.OutOfRange("hour");
  if (minute > 59) reader.OutOfRange("minute");
  if (second > 59) reader.OutOfRange("second");
  if (!reader.error().empty()) return absl::InvalidArgumentError(reader.error());
  time =
      absl::FromCivil(civil, absl::UTCTimeZone()) + absl::Nanoseconds(nanos) - absl::Seconds(zone);
  return absl::OkStatus();
}

}  // namespace

// absl::FormatTime takes several times as long, and every write formats a few.
std::string Rfc3339Seconds(absl::Time time) {
  const absl::CivilSecond civil = absl::CivilSecond(1970) + absl::ToUnixSeconds(time);
  if (civil.year() < 0 || civil.year() > 9999)
    return absl::FormatTime("%E4Y-%m-%dT%H:%M:%SZ", time, absl::UTCTimeZone());
  std::string text = "0000-00-00T00:00:00Z";
  const auto put = [&text](size_t end, int64_t value) {
    for (; value > 0; value /= 10) text[--end] = static_cast<char>('0' + value % 10);
  };
  put(4, civil.year());
  put(7, civil.month());
  put(10, civil.day());
  put(13, civil.hour());
  put(16, civil.minute());
  put(19, civil.second());
  return text;
}

std::string Rfc3339Micros(absl::Time time) {
  std::string text = Rfc3339Seconds(time);
  if (!text.ends_with('Z')) return text;  // it is infinite
  const absl::Duration fraction = time - absl::FromUnixSeconds(absl::ToUnixSeconds(time));
  const std::string digits = std::to_string(1'000'000 + absl::ToInt64Microseconds(fraction));
  return text.insert(text.size() - 1, "." + digits.substr(1));
}

absl::Status CanonicalTime(std::string& text) {
  if (IsPlainUtcTime(text)) return absl::OkStatus();
  absl::Time time;
  absl::Status status = ReadTime(text, false, time);
  if (status.ok()) text = Rfc3339Seconds(time);
  return status;
}

absl::Status CanonicalMicroTime(std::string& text) {
  absl::Time time;
  absl::Status status = ReadTime(text, true, time);
  if (status.ok()) text = Rfc3339Micros(time);
  return status;
}

std::optional<absl::Time> ParseTime(std::string_view text) {
  absl::Time time;
  if (text.empty() ||
      !absl::ParseTime(absl::RFC3339_full, {text.data(), text.size()}, &time, nullptr)) {
    return std::nullopt;
  }
  return time;
}

std::optional<absl::Time> TimeOf(const Json& timestamp) {
  if (!timestamp.is_string()) return std::nullopt;
  return ParseTime(timestamp.get_ref<const std::string&>());
}

}  // namespace pintle::inline object
