#include "object/model/codec/wire_text.h"

#include <array>
#include <charconv>
#include <cstring>
#include <limits>
#include <string>

#include "absl/time/time.h"
#include "object/model/document/json_escapes.h"
#include "object/model/document/json_scan.h"
#include "object/times.h"

namespace pintle::model {
namespace {

constexpr WirePlace kUnreadable = {nullptr, nullptr};
constexpr char32_t kReplacement = 0xFFFD;

// Four hexadecimal digits; false when they are none.
bool ReadHex(const char* at, char32_t& value) {
  uint16_t number = 0;
  const auto [end, error] = std::from_chars(at, at + 4, number, 16);
  value = number;
  return error == std::errc() && end == at + 4;
}

char* PutUtf8(char* out, char32_t point) {
  const auto tail = [&](int shift) { return static_cast<char>(0x80 | ((point >> shift) & 0x3f)); };
  if (point < 0x80) {
    *out++ = static_cast<char>(point);
  } else if (point < 0x800) {
    *out++ = static_cast<char>(0xc0 | point >> 6);
    *out++ = tail(0);
  } else if (point < 0x10000) {
    *out++ = static_cast<char>(0xe0 | point >> 12);
    *out++ = tail(6);
    *out++ = tail(0);
  } else {
    *out++ = static_cast<char>(0xf0 | point >> 18);
    *out++ = tail(12);
    *out++ = tail(6);
    *out++ = tail(0);
  }
  return out;
}

// Half of a pair of surrogates is told as Go tells it.
WirePlace CopyUnicodeEscape(WirePlace at) {
  char32_t point = 0;
  if (!ReadHex(at.in + 2, point)) return kUnreadable;
  at.in += 6;
  char32_t low = 0;
  if (point >= 0xd800 && point < 0xe000) {
    const bool pair = point < 0xdc00 && at.in[0] == '\\' && at.in[1] == 'u' &&
                      ReadHex(at.in + 2, low) && low >= 0xdc00 && low < 0xe000;
    point = pair ? 0x10000 + ((point - 0xd800) << 10) + (low - 0xdc00) : kReplacement;
    if (pair) at.in += 6;
  }
  return {at.in, PutUtf8(at.out, point)};
}

// Two digits; above 99 when they are none.
uint32_t TwoDigits(const char* at) {
  const uint32_t tens = static_cast<uint8_t>(at[0]) - uint32_t{'0'};
  const uint32_t ones = static_cast<uint8_t>(at[1]) - uint32_t{'0'};
  return tens > 9 || ones > 9 ? 1000 : tens * 10 + ones;
}

// Of the proleptic Gregorian calendar, since 1970-01-01. Years begin in March here, so that the day
// that some have more is their last.
int64_t DaysSinceEpoch(int64_t year, uint32_t month, uint32_t day) {
  constexpr int64_t kDaysOfFourCenturies = 146097, kDaysFromYearZero = 719468;
  year -= month <= 2 ? 1 : 0;
  const int64_t era = (year >= 0 ? year : year - 399) / 400;
  const int64_t year_of_era = year - era * 400;
  const int64_t day_of_year = (153 * ((month + 9) % 12) + 2) / 5 + day - 1;
  const int64_t day_of_era = year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year;
  return era * kDaysOfFourCenturies + day_of_era - kDaysFromYearZero;
}

struct Moment {
  int64_t seconds = 0, nanos = 0;
};

// "2026-01-02T03:04:05Z" and the same with six digits of fraction, which is how times are stored.
// Null: it is another form. Else behind the closing quotation mark.
const char* ReadStoredTime(const char* at, Moment& moment) {
  const uint32_t century = TwoDigits(at), year = TwoDigits(at + 2), month = TwoDigits(at + 5),
                 day = TwoDigits(at + 8), hour = TwoDigits(at + 11), minute = TwoDigits(at + 14),
                 second = TwoDigits(at + 17);
  const bool layout = at[4] == '-' && at[7] == '-' && at[10] == 'T' && at[13] == ':' &&
                      at[16] == ':' && century < 100 && year < 100 && month - 1 < 12 &&
                      day - 1 < 31 && hour < 24 && minute < 60 && second < 60;
  if (!layout) return nullptr;
  at += 19;
  if (*at == '.') {
    const uint32_t high = TwoDigits(at + 1), middle = TwoDigits(at + 3), low = TwoDigits(at + 5);
    if (high > 99 || middle > 99 || low > 99) return nullptr;
    moment.nanos = (high * 10000 + middle * 100 + low) * int64_t{1000};
    at += 7;
  }
  if (at[0] != 'Z' || at[1] != '"') return nullptr;
  const int64_t days = DaysSinceEpoch(century * 100 + year, month, day);
  moment.seconds = days * 86400 + hour * 3600 + minute * 60 + second;
  return at + 2;
}

bool ReadOtherTime(const std::string& text, Moment& moment) {
  const std::optional<absl::Time> time = ParseTime(text);
  if (!time) return false;
  moment.seconds = absl::ToUnixSeconds(*time);
  moment.nanos = absl::ToInt64Nanoseconds(*time - absl::FromUnixSeconds(moment.seconds));
  return true;
}

// What each character stands for; negative: nothing.
constexpr std::array<int8_t, 256> kSixBits = [] {
  std::array<int8_t, 256> bits{};
  bits.fill(-1);
  constexpr char kAlphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  for (int i = 0; i < 64; ++i) bits[static_cast<uint8_t>(kAlphabet[i])] = static_cast<int8_t>(i);
  return bits;
}();

}  // namespace

WirePlace CopyEscape(WirePlace at) {
  if (at.in[1] == 'u') return CopyUnicodeEscape(at);
  const char meant = EscapedBy(at.in[1]);
  if (meant == '\0') return kUnreadable;
  *at.out = meant;
  return {at.in + 2, at.out + 1};
}

WirePlace PutInteger(WirePlace at, const char* end) {
  int64_t value = 0;
  const auto [behind, error] = std::from_chars(at.in, end, value);
  if (error == std::errc::invalid_argument) return kUnreadable;
  const bool whole = *behind != '.' && *behind != 'e' && *behind != 'E';
  if (whole) return {behind, PutVarint(at.out, static_cast<uint64_t>(value))};
  double number = 0;
  const char* const behind_fraction = std::from_chars(at.in, end, number).ptr;
  constexpr double kMost = static_cast<double>(std::numeric_limits<int64_t>::max());
  if (number > -kMost && number < kMost) value = static_cast<int64_t>(number);
  return {behind_fraction, PutVarint(at.out, static_cast<uint64_t>(value))};
}

WirePlace PutDouble(WirePlace at, const char* end) {
  double value = 0;
  const auto [behind, error] = std::from_chars(at.in, end, value);
  if (error == std::errc::invalid_argument) return kUnreadable;
  std::memcpy(at.out, &value, sizeof value);
  return {behind, at.out + sizeof value};
}

WirePlace PutQuantity(WirePlace at, const char* end) {
  *at.out++ = 0x0a;
  char* const length = at.out++;
  if (*at.in == '"') {
    at = CopyText({at.in + 1, at.out});
  } else {
    const char* const behind = SkipJsonValue(at.in, end);
    while (behind != nullptr && at.in < behind) *at.out++ = *at.in++;
  }
  const int64_t size = at.out - length - 1;
  if (at.in == nullptr || size > 0x7f) return kUnreadable;  // no quantity has so many digits
  *length = static_cast<char>(size);
  return at;
}

WirePlace PutIntOrString(WirePlace at, const char* end) {
  const bool is_text = *at.in == '"';
  *at.out++ = 0x08;
  *at.out++ = is_text ? 1 : 0;
  *at.out++ = 0x10;
  if (is_text) {
    *at.out++ = 0;
  } else {
    at = PutInteger(at, end);
    if (at.in == nullptr) return at;
  }
  *at.out++ = 0x1a;
  char* const length = at.out++;
  *length = 0;
  if (!is_text) return at;
  at = CopyText({at.in + 1, at.out});
  if (at.in == nullptr) return at;
  const auto size = static_cast<uint64_t>(at.out - length - 1);
  if (const uint32_t needed = VarintBytes(size); needed > 1) {
    std::memmove(length + needed, length + 1, size);
    at.out += needed - 1;
  }
  PutVarint(length, size);
  return at;
}

WirePlace PutTime(WirePlace at) {
  const char* const text = at.in + 1;
  Moment moment;
  at.in = ReadStoredTime(text, moment);
  if (at.in == nullptr) {
    const char* const end = FindJsonStringEnd(text);
    at.in = end + 1;
    if (!ReadOtherTime(std::string(text, end), moment)) return at;
  }
  *at.out++ = 0x08;
  at.out = PutVarint(at.out, static_cast<uint64_t>(moment.seconds));
  *at.out++ = 0x10;
  return {at.in, PutVarint(at.out, static_cast<uint64_t>(moment.nanos))};
}

char* DecodeBase64(char* begin, const char* end) {
  const auto* in = reinterpret_cast<const uint8_t*>(begin);
  const auto* const last = reinterpret_cast<const uint8_t*>(end);
  if ((last - in) % 4 != 0) return begin;
  if (in == last) return begin;
  // Padding is decoded as zeros, and cut off.
  const int padding = last[-1] != '=' ? 0 : last[-2] != '=' ? 1 : 2;
  std::fill_n(begin + (last - in) - padding, padding, 'A');
  char* out = begin;
  for (; in != last; in += 4, out += 3) {
    const int a = kSixBits[in[0]], b = kSixBits[in[1]], c = kSixBits[in[2]], d = kSixBits[in[3]];
    if ((a | b | c | d) < 0) return begin;
    const int word = a << 18 | b << 12 | c << 6 | d;
    out[0] = static_cast<char>(word >> 16);
    out[1] = static_cast<char>(word >> 8);
    out[2] = static_cast<char>(word);
  }
  return out - padding;
}

}  // namespace pintle::model
