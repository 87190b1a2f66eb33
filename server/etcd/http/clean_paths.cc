#include "server/etcd/http/clean_paths.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/percent.h"
#include "server/etcd/http/http_replies.h"

namespace pintle::server::etcd {

std::string CleanPath(std::string_view path) {
  std::vector<std::string> pieces;
  for (const auto view : absl::StrSplit(std::string(path), '/')) {
    std::string piece(view);
    if (piece == "..") {
      if (!pieces.empty()) pieces.pop_back();
    } else if (!piece.empty() && piece != ".") {
      pieces.push_back(std::move(piece));
    }
  }
  const bool folder = path.ends_with('/') && !pieces.empty();
  return absl::StrCat("/", absl::StrJoin(pieces, "/"), folder ? "/" : "");
}

void CleanPaths::Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) {
  std::string path;
  if (base::PercentDecode(request.path, /*plus_is_space=*/false, path)) {
    request.path = std::move(path);
  }
  const std::string clean = CleanPath(request.path);
  if (clean == request.path) return inner_.Handle(std::move(request), std::move(exchange));
  std::string location = base::PercentEncode(clean, base::kKeptInPaths);
  if (!request.query.empty()) absl::StrAppend(&location, "?", request.query);
  RespondMoved(*exchange, request.method, std::move(location));
}

}  // namespace pintle::server::etcd
