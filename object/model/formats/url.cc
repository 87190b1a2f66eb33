#include "object/model/formats/url.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/percent.h"
#include "base/status_macros.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr size_t kNotFound = std::string_view::npos;

bool IsAlnumOr(char c, std::string_view others) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || others.find(c) != kNotFound;
}

// Removes the first `separator` and what follows from `text`, and returns what follows.
std::string_view CutSuffix(std::string_view& text, char separator) {
  const size_t at = text.find(separator);
  if (at == kNotFound) return {};
  const std::string_view suffix = text.substr(at + 1);
  text = text.substr(0, at);
  return suffix;
}

absl::StatusOr<std::string> DecodeUrlPart(std::string_view text) {
  std::string decoded;
  if (base::PercentDecode(text, /*plus_is_space=*/false, decoded)) return decoded;
  size_t at = text.find('%');
  while (base::PercentDecode(text.substr(at, 3), /*plus_is_space=*/false, decoded))
    at = text.find('%', at + 1);
  return absl::InvalidArgumentError(StrCat("invalid URL escape \"", text.substr(at, 3), "\""));
}

// A path that needs no further escapes is kept as it was written.
absl::StatusOr<std::string> EscapePath(std::string_view path) {
  PINTLE_ASSIGN_OR_RETURN(const std::string decoded, DecodeUrlPart(path));
  if (std::ranges::all_of(path, [](char c) { return IsAlnumOr(c, "-_.~!$&'()*+,;=:@[]%/"); }))
    return std::string(path);
  return base::PercentEncode(decoded, base::kKeptInPaths);
}

// Where ":port" begins, or the end.
size_t PortStart(std::string_view host) {
  const size_t bracket = host.starts_with('[') ? host.rfind(']') : kNotFound;
  return bracket != kNotFound ? bracket + 1 : std::min(host.rfind(':'), host.size());
}

absl::Status ParseAuthority(std::string_view host, Url& url) {
  if (const size_t at = host.rfind('@'); at != kNotFound) {
    const std::string_view user = host.substr(0, at);
    if (!std::ranges::all_of(user, [](char c) { return IsAlnumOr(c, "-._:~!$&'()*+,;=%@"); }))
      return absl::InvalidArgumentError("net/url: invalid userinfo");
    PINTLE_ASSIGN_OR_RETURN(url.user_info, DecodeUrlPart(user));
    host.remove_prefix(at + 1);
  }
  if (host.starts_with('[') && host.find(']') == kNotFound)
    return absl::InvalidArgumentError("missing ']' in host");
  const std::string_view port = host.substr(PortStart(host));
  if (!port.empty() && (port[0] != ':' || port.find_first_not_of("0123456789", 1) != kNotFound))
    return absl::InvalidArgumentError(StrCat("invalid port \"", port, "\" after host"));
  for (size_t i = 0; i < host.size(); ++i) {
    if (host[i] == '%' && host.substr(i, 3) < "%8" && host.substr(i, 3) != "%25")
      return absl::InvalidArgumentError(StrCat("invalid URL escape \"", host.substr(i, 3), "\""));
    if (absl::ascii_isascii(host[i]) && !IsAlnumOr(host[i], "-_.~!$&'()*+,;=:[]<>\"%"))
      return absl::InvalidArgumentError(
          StrCat("invalid character \"", host.substr(i, 1), "\" in host name"));
  }
  PINTLE_ASSIGN_OR_RETURN(url.host, DecodeUrlPart(host));
  return absl::OkStatus();
}

std::string TakeScheme(std::string_view& text) {
  const std::string_view scheme = text.substr(0, text.find(':'));
  if (scheme.empty() || scheme.size() == text.size() || !absl::ascii_isalpha(scheme[0]) ||
      !std::ranges::all_of(scheme, [](char c) { return IsAlnumOr(c, "+-."); }))
    return {};
  text.remove_prefix(scheme.size() + 1);
  return Lower(scheme);
}

absl::Status ParseReference(std::string_view text, bool is_request, Url& url) {
  if (std::ranges::any_of(text, absl::ascii_iscntrl))
    return absl::InvalidArgumentError("net/url: invalid control character in URL");
  if (is_request && text.empty()) return absl::InvalidArgumentError("empty url");
  if (text.starts_with(':')) return absl::InvalidArgumentError("missing protocol scheme");
  url.scheme = TakeScheme(text);
  url.query = CutSuffix(text, '?');
  const bool is_relative = url.scheme.empty();
  if (!text.starts_with('/')) {
    if (!is_relative) return absl::OkStatus();  // opaque, as in "mailto:a@example.com"
    if (is_request && text != "*") return absl::InvalidArgumentError("invalid URI for request");
    if (text.substr(0, text.find('/')).find(':') != kNotFound)
      return absl::InvalidArgumentError("first path segment in URL cannot contain colon");
  }
  if (text.starts_with("//") && (!is_relative || (!is_request && !text.starts_with("///")))) {
    const size_t end = std::min(text.find('/', 2), text.size());
    PINTLE_RETURN_IF_ERROR(ParseAuthority(text.substr(2, end - 2), url));
    text.remove_prefix(end);
  }
  PINTLE_ASSIGN_OR_RETURN(url.path, EscapePath(text));
  return absl::OkStatus();
}

absl::Status NamingUrl(std::string_view text, const absl::Status& status) {
  if (status.ok()) return status;
  return absl::InvalidArgumentError(
      StrCat("parse \"", text, "\": ", std::string(status.message())));
}

}  // namespace

absl::StatusOr<Url> Url::Parse(std::string_view text) {
  Url url;
  std::string_view reference = text;
  url.fragment = CutSuffix(reference, '#');
  PINTLE_RETURN_IF_ERROR(NamingUrl(reference, ParseReference(reference, false, url)));
  PINTLE_RETURN_IF_ERROR(NamingUrl(text, DecodeUrlPart(url.fragment).status()));
  return url;
}

absl::Status Url::CheckRequestUri(std::string_view text) {
  Url url;
  return NamingUrl(text, ParseReference(text, true, url));
}

std::string_view Url::hostname() const {
  const std::string_view name = std::string_view(host).substr(0, PortStart(host));
  return name.starts_with('[') && name.ends_with(']') ? name.substr(1, name.size() - 2) : name;
}

std::string_view Url::port() const {
  return std::string_view(host).substr(std::min(PortStart(host) + 1, host.size()));
}

std::map<std::string, std::vector<std::string>> Url::QueryValues() const {
  std::string spaced = query;
  std::ranges::replace(spaced, '+', ' ');
  std::map<std::string, std::vector<std::string>> values;
  for (std::string_view pair : Split(spaced, '&')) {
    if (pair.empty() || pair.find(';') != kNotFound) continue;
    absl::StatusOr<std::string> value = DecodeUrlPart(CutSuffix(pair, '='));
    const absl::StatusOr<std::string> key = DecodeUrlPart(pair);
    if (key.ok() && value.ok()) values[*key].push_back(*std::move(value));
  }
  return values;
}

}  // namespace pintle::model
