#include "server/kube/request/url_path.h"

#include "base/percent.h"
#include "net/http/http.h"
#include "object/text.h"

namespace pintle::server::kube {

std::optional<std::string> CleanUrlPath(std::string_view path) {
  std::string decoded, clean;
  if (!net::PercentDecode(path, /*plus_is_space=*/false, decoded)) return std::nullopt;
  for (const std::string_view segment : Split(decoded, '/')) {
    if (segment == "..") {
      if (!clean.empty()) clean.erase(clean.rfind('/'));
    } else if (!segment.empty() && segment != ".") {
      StrAppend(&clean, "/", base::PercentEncode(segment, base::kKeptInPaths));
    }
  }
  return clean.empty() ? "/" : clean;
}

std::string_view WithoutTrailingSlashes(std::string_view path) {
  while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  return path;
}

}  // namespace pintle::server::kube
