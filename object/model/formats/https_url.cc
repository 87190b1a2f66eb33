#include "object/model/formats/https_url.h"

#include "object/model/formats/url.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// RFC 3986 §5.2.4, for a path that starts with a slash.
std::string RemoveDotSegments(std::string_view path) {
  std::string out;
  bool is_directory = false;
  for (const std::string_view segment : Split(path.substr(1), '/')) {
    is_directory = segment == "." || segment == "..";
    if (segment == ".." && !out.empty()) out.erase(out.rfind('/'));
    if (!is_directory) StrAppend(&out, "/", segment);
  }
  return is_directory ? out + "/" : out;
}

}  // namespace

std::string ResolveLocation(std::string_view base, std::string_view location) {
  const size_t slashes = base.find("//");
  location = location.substr(0, location.find('#'));
  if (location.find(':') < location.find_first_of("/?")) return std::string(location);
  if (location.starts_with("//")) return StrCat(base.substr(0, slashes), location);
  base = base.substr(0, base.find_first_of("?#"));
  const std::string_view origin = base.substr(0, base.find('/', slashes + 2));
  const std::string_view base_path = base == origin ? "/" : base.substr(origin.size());
  const std::string_view path = location.substr(0, location.find('?'));
  const std::string_view query = location.substr(path.size());
  if (path.empty()) return StrCat(origin, base_path, query);
  const std::string_view directory =
      path.starts_with('/') ? "" : base_path.substr(0, base_path.rfind('/') + 1);
  return StrCat(origin, RemoveDotSegments(StrCat(directory, path)), query);
}

std::optional<HttpsUrl> HttpsUrl::Parse(std::string_view text, bool allows_http) {
  const absl::StatusOr<Url> url = Url::Parse(text);
  if (!url.ok() || url->hostname().empty() || url->user_info) return std::nullopt;
  const bool is_secure = url->scheme == "https";
  if (!is_secure && (!allows_http || url->scheme != "http")) return std::nullopt;
  int64_t port = is_secure ? 443 : 80;
  if (!url->port().empty() && (!ParseInteger(url->port(), port) || port < 1 || port > 65535))
    return std::nullopt;
  return HttpsUrl{.host = std::string(url->hostname()),
                  .port = static_cast<uint16_t>(port),
                  .path = StrCat(url->path.empty() ? "/" : url->path, url->query.empty() ? "" : "?",
                                 url->query),
                  .is_secure = is_secure};
}

}  // namespace pintle::model
