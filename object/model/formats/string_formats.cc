#include "object/model/formats/string_formats.h"

#include <re2/re2.h>

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "object/model/formats/ip_address.h"
#include "object/model/formats/times.h"
#include "object/model/formats/url.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::model {
namespace {

template <const char* Pattern>
bool FitsFormat(std::string_view text) {
  static const re2::RE2& expression = *new re2::RE2(Pattern);
  return re2::RE2::FullMatch({text.data(), text.size()}, expression);
}

constexpr char kObjectId[] = "[[:xdigit:]]{24}";
constexpr char kUuid[] = "[[:xdigit:]]{8}(-?[[:xdigit:]]{4}){3}-?[[:xdigit:]]{12}";
constexpr char kUuid3[] = ".{8}-?[^-]{4}-?3.*";
constexpr char kUuid4[] = ".{8}-?[^-]{4}-?4.{3}-?[89abAB].*";
constexpr char kUuid5[] = ".{8}-?[^-]{4}-?5.{3}-?[89abAB].*";
constexpr char kMac[] =
    "[[:xdigit:]]{2}((:[[:xdigit:]]{2}){5}|(:[[:xdigit:]]{2}){7}|(:[[:xdigit:]]{2}){19}|"
    "(-[[:xdigit:]]{2}){5}|(-[[:xdigit:]]{2}){7}|(-[[:xdigit:]]{2}){19})|"
    "[[:xdigit:]]{4}((\\.[[:xdigit:]]{4}){2,3}|(\\.[[:xdigit:]]{4}){9})";
constexpr char kBase64[] = "([A-Za-z0-9+/]{4})*[A-Za-z0-9+/]{2}(==|[A-Za-z0-9+/][A-Za-z0-9+/=])";
constexpr char kSsn[] = "\\d{3}[- ]\\d{2}[- ]\\d{4}";
constexpr char kHexColor[] = "#?([[:xdigit:]]{3}){1,2}";
constexpr char kRgbColor[] =
    "rgb\\((\\s*([1-9]?\\d|1\\d\\d|2[0-4]\\d|25[0-5])\\s*,){2}"
    "\\s*([1-9]?\\d|1\\d\\d|2[0-4]\\d|25[0-5])\\s*\\)";
constexpr char kCardNumber[] =
    "4\\d{12}(\\d{3})?|5[1-5]\\d{14}|6(011|5\\d\\d)\\d{12}|3[47]\\d{13}|3(0[0-5]|[68]\\d)\\d{11}|"
    "(2131|1800|35\\d{3})\\d{11}";
constexpr char kClock[] = "([01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(.\\d+)?([zZ]|[+-]\\d\\d:\\d\\d)";
constexpr char kSingleHost[] = "[\\pL\\pS0-9]-?[\\pL\\pS0-9]*";
constexpr char kDottedHost[] = "([\\pL\\pS0-9]([-\\pL\\pS0-9]*[\\pL\\pS0-9])?\\.)+\\pL\\pL+";
constexpr char kAtoms[] =
    R"([^\x00-\x20\x7f()<>\[\]:;@\\,."]+(\.[^\x00-\x20\x7f()<>\[\]:;@\\,."]+)*)";
constexpr char kQuotedLocalPart[] = R"("([^"\\]|\\.)+")";
constexpr char kDottedQuad[] =
    "(0*(\\d\\d?|1\\d\\d|2[0-4]\\d|25[0-5])\\.){3}0*(\\d\\d?|1\\d\\d|2[0-4]\\d|25[0-5])";
constexpr char kIsbn10[] = "\\d{9}[\\dX]";
constexpr char kIsbn13[] = "\\d{13}";

template <const char* Version>
bool IsUuidOfVersion(std::string_view text) {
  return FitsFormat<kUuid>(text) && FitsFormat<Version>(text);
}

// Leading zeros are allowed here, unlike in CEL.
bool IsIpv4(std::string_view text) {
  return FitsFormat<kDottedQuad>(text) || (Contains(text, ".") && IpAddress::Parse(text));
}

bool IsIpv6(std::string_view text) { return Contains(text, ":") && IpAddress::Parse(text); }

bool IsCidrText(std::string_view text) {
  const size_t slash = text.find('/');
  const std::string_view address = text.substr(0, slash), digits = text.substr(slash + 1);
  int64_t length = 0;
  return slash != std::string_view::npos && std::ranges::all_of(digits, absl::ascii_isdigit) &&
         ParseInteger(digits, length) &&
         (IsIpv6(address) ? length <= 128 : IsIpv4(address) && length <= 32);
}

bool IsHostname(std::string_view text) {
  return text.size() <= 255 && (FitsFormat<kSingleHost>(text) || FitsFormat<kDottedHost>(text)) &&
         std::ranges::all_of(Split(text, '.'), [](auto label) { return label.size() <= 63; });
}

// "a@example.com" or "Name <a@example.com>".
bool IsEmail(std::string_view text) {
  text = Trim(text);
  if (const size_t open = text.rfind('<'); open != std::string_view::npos && text.ends_with('>'))
    text = text.substr(open + 1, text.size() - open - 2);
  const size_t at = text.rfind('@');
  if (at == std::string_view::npos) return false;
  const std::string_view local = text.substr(0, at), domain = text.substr(at + 1);
  const bool is_literal = domain.starts_with('[') && domain.ends_with(']') &&
                          IpAddress::Parse(domain.substr(1, domain.size() - 2));
  return (FitsFormat<kAtoms>(local) || FitsFormat<kQuotedLocalPart>(local)) &&
         (FitsFormat<kAtoms>(domain) || is_literal);
}

std::string WithoutSeparators(std::string_view text) {
  std::string digits(text);
  std::erase_if(digits, [](char c) { return c == '-' || absl::ascii_isspace(c); });
  return digits;
}

bool IsIsbn10(std::string_view text) {
  const std::string digits = WithoutSeparators(text);
  if (!FitsFormat<kIsbn10>(digits)) return false;
  int sum = 0, weight = 0;
  for (const char digit : digits) sum += ++weight * (digit == 'X' ? 10 : digit - '0');
  return sum % 11 == 0;
}

bool IsIsbn13(std::string_view text) {
  const std::string digits = WithoutSeparators(text);
  if (!FitsFormat<kIsbn13>(digits)) return false;
  int sum = 0, weight = 3;
  for (const char digit : digits) {
    weight = 4 - weight;
    sum += weight * (digit - '0');
  }
  return sum % 10 == 0;
}

bool IsCreditCard(std::string_view text) {
  std::string digits(text);
  std::erase_if(digits, [](char c) { return !absl::ascii_isdigit(c); });
  if (!FitsFormat<kCardNumber>(digits)) return false;
  int sum = 0;
  for (size_t i = 0; i < digits.size(); ++i) {  // Luhn
    const int value = (digits[i] - '0') * ((digits.size() - i) % 2 == 0 ? 2 : 1);
    sum += value / 10 + value % 10;
  }
  return sum % 10 == 0;
}

bool IsDateTime(std::string_view text) {
  return text.size() > 11 && absl::ascii_tolower(text[10]) == 't' &&
         ParseDate(text.substr(0, 10)) && FitsFormat<kClock>(text.substr(11));
}

}  // namespace

FormatCheck FindStringFormat(std::string_view name) {
  static constexpr std::pair<std::string_view, FormatCheck> kFormats[] = {
      {"bsonobjectid", FitsFormat<kObjectId>},
      {"byte", FitsFormat<kBase64>},
      {"cidr", IsCidrText},
      {"creditcard", IsCreditCard},
      {"date", [](std::string_view text) { return ParseDate(text).has_value(); }},
      {"datetime", IsDateTime},
      {"duration", [](std::string_view text) { return ParseSchemaDuration(text).has_value(); }},
      {"email", IsEmail},
      {"hexcolor", FitsFormat<kHexColor>},
      {"hostname", IsHostname},
      {"ipv4", IsIpv4},
      {"ipv6", IsIpv6},
      {"isbn", [](std::string_view text) { return IsIsbn10(text) || IsIsbn13(text); }},
      {"isbn10", IsIsbn10},
      {"isbn13", IsIsbn13},
      {"k8slongname", [](std::string_view text) { return CheckDns1123Subdomain(text).empty(); }},
      {"k8sshortname", [](std::string_view text) { return CheckDns1123Label(text).empty(); }},
      {"mac", FitsFormat<kMac>},
      {"password", [](std::string_view) { return true; }},
      {"rgbcolor", FitsFormat<kRgbColor>},
      {"ssn", FitsFormat<kSsn>},
      {"uri", [](std::string_view text) { return Url::CheckRequestUri(text).ok(); }},
      {"uuid", FitsFormat<kUuid>},
      {"uuid3", IsUuidOfVersion<kUuid3>},
      {"uuid4", IsUuidOfVersion<kUuid4>},
      {"uuid5", IsUuidOfVersion<kUuid5>}};
  std::string plain(name);
  std::erase(plain, '-');
  for (const auto& [known, check] : kFormats) {
    if (known == plain) return check;
  }
  return nullptr;
}

}  // namespace pintle::model
