#include "server/process/config/flag_setters.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/address.h"
#include "base/go_bool.h"
#include "base/human_units.h"
#include "base/status_macros.h"
#include "server/process/config/doubts.h"

namespace pintle::server {
namespace {

absl::Status Bad(std::string why) { return absl::InvalidArgumentError(std::move(why)); }

absl::Status ErrParse() { return Bad("parse error"); }  // Go's words for all that it cannot read

// The name of a Unix socket swallows the URLs after it. It may have spaces of its own.
absl::Status DoubtOfUrls(std::string_view value) {
  const auto holds_two = [](const std::string& url) { return url.find("://") != url.rfind("://"); };
  return std::ranges::any_of(SplitList(value), holds_two) ? DoubtOfSeparator() : absl::OkStatus();
}

}  // namespace

FlagSetter Text(FlagField<std::string> field) {
  return [field = std::move(field)](Config& config, std::string_view value) {
    field(config) = std::string(value);
    return DoubtOfText(value);
  };
}

FlagSetter Path(FlagField<std::string> field) {
  return [field = std::move(field)](Config& config, std::string_view value) {
    field(config) = std::string(value);
    return DoubtOfPath(value);
  };
}

FlagSetter ByteSize(FlagSetter set) {
  return [set = std::move(set)](Config& config, std::string_view value) -> absl::Status {
    PINTLE_ASSIGN_OR_RETURN(const int64_t bytes, ParseBytes(value));
    return set(config, absl::StrCat(bytes));
  };
}

FlagSetter Number(FlagField<int64_t> field, int64_t least, int64_t most) {
  return [=](Config& config, std::string_view value) -> absl::Status {
    PINTLE_ASSIGN_OR_RETURN(const int64_t number, ParseGoNumber(value));
    if (number < 0 && least >= 0) return ErrParse();
    if (number < least || number > most) {
      return Bad(absl::StrCat("must be between ", least, " and ", most));
    }
    field(config) = number;
    return absl::OkStatus();
  };
}

FlagSetter AtMost(int64_t Config::*field, int64_t most, std::string_view flag) {
  return [=](Config& config, std::string_view value) -> absl::Status {
    PINTLE_RETURN_IF_ERROR(Number(field, 0, INT64_MAX)(config, value));
    if (config.*field <= most) return absl::OkStatus();
    config.*field = most;
    config.warnings.push_back(absl::StrCat("--", std::string(flag), " is limited to ", most));
    return absl::OkStatus();
  };
}

FlagSetter Truth(FlagField<bool> field) {
  return [field = std::move(field)](Config& config, std::string_view value) -> absl::Status {
    PINTLE_ASSIGN_OR_RETURN(field(config), ParseGoTruth(value));
    return absl::OkStatus();
  };
}

FlagSetter GoDuration(FlagField<absl::Duration> field) {
  return [field = std::move(field)](Config& config, std::string_view value) -> absl::Status {
    PINTLE_ASSIGN_OR_RETURN(field(config), ParseGoDuration(value));
    return absl::OkStatus();
  };
}

FlagSetter NonNegativeDuration(FlagField<absl::Duration> field) {
  return [set = GoDuration(std::move(field))](Config& config, std::string_view value) {
    return value.starts_with('-') ? Bad("must not be negative") : set(config, value);
  };
}

FlagSetter OneOf(FlagField<std::string> field, std::vector<std::string> choices) {
  return [field = std::move(field), choices = std::move(choices)](
             Config& config, std::string_view value) -> absl::Status {
    if (std::find(choices.begin(), choices.end(), value) == choices.end()) {
      return Bad(absl::StrCat("invalid value, expected one of ", absl::StrJoin(choices, ", ")));
    }
    field(config) = std::string(value);
    return absl::OkStatus();
  };
}

FlagSetter List(FlagField<std::vector<std::string>> field) {
  return [field = std::move(field)](Config& config, std::string_view value) {
    field(config) = SplitList(value);
    return DoubtOfList(value);
  };
}

FlagSetter Urls(FlagField<std::vector<Url>> field) {
  return [field = std::move(field)](Config& config, std::string_view value) -> absl::Status {
    std::vector<Url> urls;
    for (const auto& piece : SplitList(value)) {
      PINTLE_ASSIGN_OR_RETURN(Url url, ParseUrl(piece));
      urls.push_back(std::move(url));
    }
    field(config) = std::move(urls);
    return DoubtOfUrls(value);
  };
}

FlagSetter UrlTexts(FlagField<std::vector<std::string>> field) {
  return [field = std::move(field)](Config& config, std::string_view value) -> absl::Status {
    std::vector<std::string> urls;
    for (const auto& piece : SplitList(value)) {
      PINTLE_ASSIGN_OR_RETURN(Url url, ParseUrl(piece));
      urls.push_back(std::move(url.text));
    }
    field(config) = std::move(urls);
    return DoubtOfUrls(value);
  };
}

std::vector<std::string> SplitList(std::string_view value) {
  std::vector<std::string> out;
  for (auto piece : absl::StrSplit(std::string(value), ',', absl::SkipWhitespace())) {
    out.emplace_back(absl::StripAsciiWhitespace(piece));
  }
  return out;
}

absl::Status DoubtOfList(std::string_view value) {
  for (const std::string& item : SplitList(value)) PINTLE_RETURN_IF_ERROR(DoubtOfItem(item));
  return absl::OkStatus();
}

absl::StatusOr<Url> ParseUrl(std::string_view text) {
  PINTLE_ASSIGN_OR_RETURN(const base::Address address, base::ParseAddress(text));
  const std::string scheme = address.scheme();
  // Not address.text(): member IDs are derived from the spelling.
  const std::string rest =
      address.local ? "://" + address.host : std::string(text.substr(scheme.size()));
  return Url{.scheme = scheme, .host = address.host, .port = address.port, .text = scheme + rest};
}

absl::StatusOr<int64_t> ParseGoNumber(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  int base = 10;
  if (text.size() > 1 && text[0] == '0') {
    const char mark = absl::ascii_tolower(static_cast<unsigned char>(text[1]));
    base = mark == 'x' ? 16 : mark == 'b' ? 2 : 8;
    text.remove_prefix(mark == 'x' || mark == 'b' || mark == 'o' ? 2 : 1);
  }
  // Underscores stand between digits only.
  if (text.starts_with('_') || text.ends_with('_') || text.find("__") != std::string_view::npos) {
    return ErrParse();
  }
  const std::string digits = absl::StrReplaceAll(std::string(text), {{"_", ""}});
  uint64_t magnitude = 0;
  const char* end = digits.data() + digits.size();
  const auto [stop, error] = std::from_chars(digits.data(), end, magnitude, base);
  if (error == std::errc::result_out_of_range) return Bad("value out of range");
  if (error != std::errc() || stop != end) return ErrParse();
  // Most of etcd's numbers are unsigned, and the largest means "no limit".
  const auto number = static_cast<int64_t>(std::min<uint64_t>(magnitude, INT64_MAX));
  return negative ? -number : number;
}

absl::StatusOr<int64_t> ParseBytes(std::string_view text) {
  absl::StatusOr<int64_t> number = ParseGoNumber(text);
  if (number.status() != ErrParse()) return number;
  if (const std::optional<int64_t> bytes = base::ParseByteSize(text)) return *bytes;
  return Bad("parse error: expected bytes, or a size such as 8GB or 8GiB");
}

absl::StatusOr<absl::Duration> ParseGoDuration(std::string_view text) {
  if (const auto duration = base::ParseDurationWithDays(text)) return *duration;
  return Bad("parse error: expected a duration with its unit, such as 90s, 12h or 7d");
}

absl::StatusOr<bool> ParseGoTruth(std::string_view text) {
  const std::optional<bool> truth = base::ParseGoBool(text);
  if (!truth) return ErrParse();
  return *truth;
}

}  // namespace pintle::server
