#include "server/kube/request/request.h"

#include <algorithm>

#include "object/text.h"
#include "server/kube/request/url_path.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxSegments = 8;

bool Lists(const std::vector<std::string>& verbs, std::string_view verb) {
  return std::find(verbs.begin(), verbs.end(), verb) != verbs.end();
}

Result<std::vector<std::string>> Segments(std::string_view path) {
  std::vector<std::string> segments;
  for (std::string_view piece : Split(WithoutTrailingSlashes(path), '/')) {
    std::string decoded;
    if (!net::PercentDecode(piece, false, decoded))
      return BadRequest(StrCat("invalid URL escape ", Quoted(piece)));
    // One thing to whoever decides about a request, and to the store's keys.
    if (decoded.find('/') != std::string::npos || decoded == "." || decoded == "..")
      return UnknownResource();
    segments.push_back(std::move(decoded));
    if (segments.size() > kMaxSegments) return UnknownResource();
  }
  return segments;
}

// Takes the resource's place in the path apart: [namespaces/<ns>/]<resource>[/<name>[/<sub>]].
struct Place {
  std::string name_space, plural, name, subresource;
  bool in_namespace = false;
};

Result<Place> FindPlace(std::vector<std::string> segments) {
  Place place;
  size_t at = 0;
  const bool namespaces_itself =
      segments.size() <= 2 ||
      (segments.size() == 3 && (segments[2] == "status" || segments[2] == "finalize"));
  if (segments[0] == "namespaces" && !namespaces_itself) {
    place.in_namespace = true;
    place.name_space = segments[1];
    at = 2;
  }
  if (segments.size() - at > 3) return UnknownResource();
  place.plural = segments[at];
  if (segments.size() > at + 1) place.name = segments[at + 1];
  if (segments.size() > at + 2) place.subresource = segments[at + 2];
  if (segments.size() > at + 1 && place.name.empty()) return UnknownResource();
  return place;
}

// What follows "[namespaces/<ns>/]<resource>/<name>/proxy" is the backend's to interpret.
std::string_view ProxyPathOf(std::string_view path) {
  if (path.starts_with("watch/")) return {};
  size_t at = 0;
  for (int slashes = path.starts_with("namespaces/") ? 4 : 2; slashes > 0; --slashes) {
    at = path.find('/', at);
    if (at++ == std::string_view::npos) return {};
  }
  constexpr std::string_view kProxy = "proxy/";
  return path.substr(at).starts_with(kProxy) ? path.substr(at + kProxy.size() - 1) : "";
}

Result<Verb> FindVerb(const net::HttpRequest& request, const RequestInfo& info, bool watch_alias) {
  const bool collection = info.name.empty();
  const bool is_proxy = info.handler() == SubresourceHandler::kProxy;
  // A WebSocket begins with a GET, which must not let a reader run commands, also not by asking the
  // kubelet through the node's proxy.
  const bool may_run_commands =
      IsPodStream(info.handler()) ||
      (is_proxy && !info.resource->namespaced && !net::RequestedUpgrade(request).empty());
  if (may_run_commands && request.method == "GET" && !watch_alias) return Verb::kCreate;
  if (is_proxy && request.method == "HEAD") return may_run_commands ? Verb::kCreate : Verb::kGet;
  if (is_proxy && request.method == "OPTIONS") return Verb::kNone;
  // Upstream takes a HEAD only for custom resources.
  if (request.method == "GET" || (request.method == "HEAD" && info.resource->shape != nullptr)) {
    if (watch_alias) return Verb::kWatch;
    if (!collection) return Verb::kGet;
    return info.query.Flag("watch") ? Verb::kWatch : Verb::kList;
  }
  if (request.method == "POST" && (collection || info.subresource != nullptr)) return Verb::kCreate;
  if (request.method == "PUT" && !collection) return Verb::kUpdate;
  if (request.method == "PATCH" && !collection) return Verb::kPatch;
  if (request.method == "DELETE") return collection ? Verb::kDeleteCollection : Verb::kDelete;
  return MethodNotAllowed();
}

}  // namespace

std::string_view VerbName(Verb verb) {
  switch (verb) {
    case Verb::kGet:
      return "get";
    case Verb::kList:
      return "list";
    case Verb::kWatch:
      return "watch";
    case Verb::kCreate:
      return "create";
    case Verb::kUpdate:
      return "update";
    case Verb::kPatch:
      return "patch";
    case Verb::kDelete:
      return "delete";
    case Verb::kDeleteCollection:
      return "deletecollection";
    case Verb::kNone:
      break;
  }
  return "";
}

QueryParameters QueryParameters::Parse(std::string_view query) {
  QueryParameters parameters;
  for (std::string_view piece : Split(query, '&')) {
    if (piece.empty()) continue;
    const size_t equals = piece.find('=');
    std::string name, value;
    if (!net::PercentDecode(piece.substr(0, equals), true, name)) continue;
    if (equals != std::string_view::npos &&
        !net::PercentDecode(piece.substr(equals + 1), true, value))
      continue;
    parameters.values_.emplace_back(std::move(name), std::move(value));
  }
  return parameters;
}

std::string_view QueryParameters::Get(std::string_view name) const {
  for (const auto& [key, value] : values_) {
    if (key == name) return value;
  }
  return {};
}

bool QueryParameters::Has(std::string_view name) const {
  return std::any_of(values_.begin(), values_.end(),
                     [&](const auto& each) { return each.first == name; });
}

std::vector<std::string> QueryParameters::All(std::string_view name) const {
  std::vector<std::string> all;
  for (const auto& [key, value] : values_) {
    if (key == name) all.push_back(value);
  }
  return all;
}

bool QueryParameters::Flag(std::string_view name) const {
  if (!Has(name)) return false;
  const std::string value = Lower(Get(name));
  return value != "false" && value != "0";
}

Result<std::optional<int64_t>> QueryParameters::Integer(std::string_view name) const {
  const std::string_view text = Get(name);
  if (text.empty()) return std::optional<int64_t>();
  int64_t number = 0;
  if (!ParseInteger(text, number))
    return BadRequest(StrCat("strconv.ParseInt: parsing ", Quoted(text), ": invalid syntax"));
  return std::optional<int64_t>(number);
}

Result<RequestInfo> ParseResourceRequest(const Registry& registry, std::string_view group,
                                         std::string_view version, std::string_view resource_path,
                                         const net::HttpRequest& request) {
  const std::string_view proxy_path = ProxyPathOf(resource_path);
  resource_path.remove_suffix(proxy_path.size());
  KUBE_ASSIGN_OR_RETURN(std::vector<std::string> segments, Segments(resource_path));
  const bool watch_alias = segments.size() > 1 && segments[0] == "watch";
  if (watch_alias) segments.erase(segments.begin());
  if (segments.empty()) return UnknownResource();
  KUBE_ASSIGN_OR_RETURN(Place place, FindPlace(std::move(segments)));

  RequestInfo info;
  info.resource = registry.Find(group, version, place.plural);
  if (info.resource == nullptr) return UnknownResource();
  info.name_space = std::move(place.name_space);
  info.name = std::move(place.name);
  info.query = QueryParameters::Parse(request.query);
  if (place.in_namespace && !info.resource->namespaced) return UnknownResource();
  if (!place.subresource.empty()) {
    info.subresource = info.resource->FindSubresource(place.subresource);
    if (info.subresource == nullptr) return UnknownResource();
  }
  if (!proxy_path.empty() && info.handler() != SubresourceHandler::kProxy) return UnknownResource();
  info.proxy_path = proxy_path;
  // Clients pass an empty namespace, "namespaces//pods", to list those of all.
  const bool scoped = !info.resource->namespaced || !info.name_space.empty();
  if (!scoped && !info.name.empty()) return UnknownResource();
  // Bindings and reviews have no objects to name.
  if (!info.name.empty() && info.resource->verbs.size() == 1 &&
      info.resource->verbs.front() == "create")
    return UnknownResource();
  KUBE_ASSIGN_OR_RETURN(info.verb, FindVerb(request, info, watch_alias));
  if (!scoped && info.verb != Verb::kList && info.verb != Verb::kWatch)
    return info.resource->shape == nullptr ? MethodNotAllowed() : UnknownResource();
  const std::vector<std::string>& verbs =
      info.subresource != nullptr ? info.subresource->verbs : info.resource->verbs;
  if (info.verb != Verb::kNone && !Lists(verbs, VerbName(info.verb))) return MethodNotAllowed();
  return info;
}

}  // namespace pintle::server::kube
