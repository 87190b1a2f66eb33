#include "server/kube/authorization/attributes.h"

#include <utility>

#include "object/model/document/selectors.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

// Who may see one object may also list and watch "all objects of this name". Read as the list will
// read it: no spelling of a selector is decided on as one thing and carried out as another.
void NarrowBySelector(const RequestInfo& info, Attributes& attributes) {
  const std::string_view text = info.query.Get("fieldSelector");
  attributes.selectors = SelectorsOf(text, info.query.Get("labelSelector"));
  if (text.empty()) return;
  const absl::StatusOr<FieldSelector> selector =
      FieldSelector::Parse(info.resource->field_labels, text);
  if (!selector.ok()) return;  // the list refuses it
  if (info.verb != Verb::kDeleteCollection)
    attributes.name = selector->RequiredValue("metadata.name");
}

// The same as the other server will read it.
void NarrowRemoteBySelector(const QueryParameters& query, Attributes& attributes) {
  const std::string_view text = query.Get("fieldSelector");
  attributes.selectors = SelectorsOf(text, query.Get("labelSelector"));
  const auto terms = FieldSelector::ParseTerms(text);
  if (!terms.ok() || attributes.verb == "deletecollection") return;
  std::vector<std::string> names;
  for (const FieldSelector::Term& term : *terms) {
    if (term.equal && term.path == "metadata.name") names.push_back(term.value);
  }
  if (names.size() == 1 && names[0] != "." && names[0] != ".." &&
      names[0].find_first_of("/%") == std::string::npos)
    attributes.name = names[0];
}

// The method decides: nothing in the path or query turns a write into a read.
std::string RemoteVerb(const net::HttpRequest& request, bool has_name, bool watch_prefix) {
  const std::string& method = request.method;
  if (method == "POST") return "create";
  if (method == "PUT") return "update";
  if (method == "PATCH") return "patch";
  if (method == "DELETE") return has_name ? "delete" : "deletecollection";
  if (method != "GET" && method != "HEAD") return "";  // only the verb "*" matches
  if (watch_prefix) return "watch";
  if (has_name) return "get";
  return QueryParameters::Parse(request.query).Flag("watch") ? "watch" : "list";
}

}  // namespace

std::shared_ptr<const RequestSelectors> SelectorsOf(std::string_view fields,
                                                    std::string_view labels) {
  if (fields.empty() && labels.empty()) return nullptr;
  return std::make_shared<const RequestSelectors>(
      RequestSelectors{std::string(fields), std::string(labels)});
}

Attributes AttributesOf(const RequestInfo& info) {
  const Resource& resource = *info.resource;
  Attributes attributes;
  attributes.user = info.user;
  attributes.verb = VerbName(info.verb);
  attributes.group = resource.group;
  attributes.version = resource.version;
  attributes.resource = resource.plural;
  attributes.subresource = info.subresource_name();
  // A namespace is an object in itself, and what is asked of it is a right within it.
  attributes.name_space =
      resource.plural == "namespaces" && resource.group.empty() ? info.name : info.name_space;
  attributes.name = info.name;
  if (info.name.empty() && info.verb != Verb::kCreate) NarrowBySelector(info, attributes);
  return attributes;
}

Attributes AttributesOfUnknown(UserPtr user, const net::HttpRequest& request,
                               std::string_view group, std::string_view version,
                               std::string_view rest) {
  Attributes attributes;
  attributes.user = std::move(user);
  attributes.group = group;
  attributes.version = version;
  // Decoded before it is split, as the other server does. The proxy rejects a malformed path.
  std::string path;
  if (!net::PercentDecode(rest, false, path)) path = rest;
  if (path.ends_with('/')) path.pop_back();
  std::vector<std::string_view> parts = Split(path, '/');
  const bool watch_prefix = parts.size() > 1 && parts[0] == "watch";
  const bool proxy_prefix = parts.size() > 1 && parts[0] == "proxy";
  if (watch_prefix || proxy_prefix) parts.erase(parts.begin());
  if (parts.size() > 1 && parts[0] == "namespaces") {
    attributes.name_space = parts[1];
    if (parts.size() > 2 && parts[2] != "status" && parts[2] != "finalize")
      parts.erase(parts.begin(), parts.begin() + 2);
  }
  const auto part = [&](size_t i) { return i < parts.size() ? parts[i] : std::string_view(); };
  attributes.resource = part(0);
  attributes.name = part(1);
  if (!proxy_prefix) attributes.subresource = part(2);
  attributes.verb =
      proxy_prefix ? "proxy" : RemoteVerb(request, !attributes.name.empty(), watch_prefix);
  const std::string& verb = attributes.verb;
  if (!watch_prefix && (verb == "list" || verb == "watch" || verb == "deletecollection"))
    NarrowRemoteBySelector(QueryParameters::Parse(request.query), attributes);
  return attributes;
}

Attributes AttributesOfPath(UserPtr user, std::string_view method, std::string_view path) {
  Attributes attributes;
  attributes.user = std::move(user);
  attributes.verb = Lower(method);
  attributes.path = path;
  return attributes;
}

StatusError ForbiddenTo(const Attributes& attributes, std::string_view reason) {
  StatusError error;
  error.code = 403;
  error.reason = "Forbidden";
  const std::string who =
      StrCat("User ", Quoted(attributes.user->name), " cannot ", attributes.verb);
  const std::string why = reason.empty() ? "" : StrCat(": ", reason);
  if (attributes.is_path()) {
    error.message = StrCat("forbidden: ", who, " path ", Quoted(attributes.path), why);
    error.details = Json::object();
    return error;
  }
  const std::string& part = attributes.subresource;
  const std::string qualified = attributes.group.empty()
                                    ? attributes.resource
                                    : StrCat(attributes.resource, ".", attributes.group);
  const std::string where = attributes.name_space.empty()
                                ? "at the cluster scope"
                                : StrCat("in the namespace ", Quoted(attributes.name_space));
  error.message =
      StrCat(qualified, attributes.name.empty() ? "" : StrCat(" ", Quoted(attributes.name)),
             " is forbidden: ", who, " resource ",
             Quoted(StrCat(attributes.resource, part.empty() ? "" : "/", part)), " in API group ",
             Quoted(attributes.group), " ", where, why);
  error.details = {{"kind", attributes.resource}};
  if (!attributes.name.empty()) error.details["name"] = attributes.name;
  if (!attributes.group.empty()) error.details["group"] = attributes.group;
  return error;
}

}  // namespace pintle::server::kube
