#include "server/kube/meta_pages.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/crypto/digest.h"
#include "object/text.h"
#include "server/kube/request/discovery.h"
#include "server/kube/request/url_path.h"

namespace pintle::server::kube {
namespace {

void SendAggregated(const net::HttpRequest& request, const Reply& reply, const std::string& version,
                    const std::string& json, const std::string& etag) {
  net::Headers headers = reply.MakeHeaders(
      StrCat("application/json;g=apidiscovery.k8s.io;v=", version, ";as=APIGroupDiscoveryList"));
  headers.Add("vary", "Accept");
  headers.Add("etag", etag);
  const bool is_known = Contains(request.headers.Get("if-none-match"), etag);
  reply.exchange->Respond(is_known ? 304 : 200, std::move(headers), is_known ? "" : json);
}

// Upstream serves its other pages to any method that is authorized.
bool IsOnlyForGet(std::string_view path, const Registry& registry) {
  return path == "/version" || path == "/api" ||
         std::ranges::any_of(registry.resources(), [path](const Resource* each) {
           return each->crd == nullptr &&
                  path == StrCat(each->group.empty() ? "/api/" : "/apis/", each->group_version());
         });
}

}  // namespace

bool MetaPages::Handle(const CallPtr& call) {
  return HandleDiscovery(call->request, call->reply) || openapi_.Handle(call) || HandleIssuer(call);
}

void MetaPages::DropOutdated() {
  const RegistryPtr registry = face_.kinds.registry();
  openapi_.DropOutdated(*registry);
  const base::MutexLock lock(mutex_);
  if (documents_.sources.registry != registry) documents_ = {};
}

std::shared_ptr<const MetaPages::Document> MetaPages::Cached(const Sources& sources,
                                                             const std::string& name,
                                                             absl::FunctionRef<Json()> make) {
  if (const base::MutexLock lock(mutex_); documents_.sources == sources) {
    const auto known = documents_.by_name.find(name);
    if (known != documents_.by_name.end()) return known->second;
  }
  std::string json = Dump(make());
  std::string etag = StrCat("\"", absl::BytesToHexString(crypto::Sha256(json)), "\"");
  auto document = std::make_shared<const Document>(Document{std::move(json), std::move(etag)});
  const base::MutexLock lock(mutex_);
  if (documents_.sources != sources) documents_ = {sources, {}};
  return documents_.by_name[name] = std::move(document);
}

bool MetaPages::HandleDiscovery(const net::HttpRequest& request, const Reply& reply) {
  const std::string_view path = WithoutTrailingSlashes(request.path);
  if (request.method != "GET" && IsOnlyForGet(path, *face_.kinds.registry())) {
    reply.SendError(MethodNotAllowed());
    return true;
  }
  Sources sources{face_.kinds.registry(), face_.apis.GroupVersions()};
  // A server of the past calls no other server.
  if (face_.options.is_read_only)
    std::erase_if(sources.api_services, [](const auto& each) { return !each.is_local(); });
  const auto table = [&](DiscoveryForm form = DiscoveryForm::kPlain) {
    return MakeDiscoveryTable(sources.registry->resources(), sources.api_services, form);
  };
  // A client may ask for every group in turn, so one group's page does not sort all others.
  const auto table_of = [&](std::string_view group) {
    std::erase_if(sources.api_services, [group](const auto& each) { return each.group != group; });
    return MakeDiscoveryTable(sources.registry->ResourcesOf(group), sources.api_services,
                              DiscoveryForm::kPlain);
  };
  if (path == "/" || path == "/api" || path == "/apis") {
    const std::optional<std::string> version =
        path == "/" ? std::nullopt : AggregatedVersion(request.headers.Get("accept"));
    const auto document = Cached(sources, StrCat(path, version.value_or("")), [&] {
      if (version)
        return AggregatedDiscovery(table(DiscoveryForm::kAggregated), path == "/api", *version);
      if (path == "/") return RootPaths(table());
      return path == "/api" ? ApiVersions(face_.options.advertised_address) : ApiGroups(table());
    });
    version ? SendAggregated(request, reply, *version, document->json, document->etag)
            : reply.SendText(200, document->json);
  } else if (path == "/version") {
    Reply{.exchange = reply.exchange, .warnings = reply.warnings}.Send(
        200, VersionDocument());  // in JSON
  } else if (path == "/api/v1") {
    reply.Send(200, *ApiResources(table_of(""), "", "v1"));
  } else if (path.starts_with("/apis/")) {
    const std::string_view rest = path.substr(6);
    const size_t slash = rest.find('/');
    if (slash == 0 || std::ranges::count(rest, '/') > 1) return false;
    const std::string_view group = rest.substr(0, slash);
    const std::optional<Json> document =
        slash == std::string_view::npos
            ? ApiGroup(table_of(group), group)
            : ApiResources(table_of(group), group, rest.substr(slash + 1));
    if (!document) return false;
    reply.Send(200, *document);
  } else {
    return false;
  }
  return true;
}

}  // namespace pintle::server::kube
