#include "server/kube/meta_pages.h"

#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "object/text.h"
#include "server/crypto/digest.h"
#include "server/kube/request/discovery.h"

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

Json RootPaths(const ResourceList& resources) {
  Json paths = Json::array({"/api", "/api/v1", "/apis"});
  std::set<std::string> seen;
  for (const Resource* row : resources) {
    for (const std::string& path :
         {StrCat("/apis/", row->group), StrCat("/apis/", row->group, "/", row->version)}) {
      if (!row->group.empty() && seen.insert(path).second) paths.push_back(path);
    }
  }
  for (const char* path : {"/flagz", "/healthz", "/livez", "/openapi/v2", "/openapi/v3", "/readyz",
                           "/statusz", "/version"})
    paths.push_back(path);
  return {{"paths", std::move(paths)}};
}

VersionPriorities PrioritiesOf(const RemoteApis::List& apis) {
  VersionPriorities priorities;
  for (const auto& api : apis)
    priorities.push_back({api->group, api->version, api->version_priority, api->is_local});
  return priorities;
}

}  // namespace

bool MetaPages::Handle(const CallPtr& call) {
  return HandleDiscovery(call->request, call->reply) || openapi_.Handle(call) ||
         HandleIssuer(call->request, call->reply);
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
  if (request.method != "GET") return false;
  std::string_view path = request.path;
  if (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  const Sources sources{face_.kinds.registry(), face_.apis.kinds(), face_.apis.All()};
  const RegistryPtr& registry = sources.registry;
  const RemoteApis::Kinds& remote = sources.remote;
  ResourceList with_remote;
  if (!remote.empty()) {
    with_remote = registry->resources();
    for (const auto& each : remote) with_remote.push_back(each.get());
  }
  const ResourceList& resources = remote.empty() ? registry->resources() : with_remote;
  if (path == "/" || path == "/api" || path == "/apis") {
    const std::optional<std::string> version =
        path == "/" ? std::nullopt : AggregatedVersion(request.headers.Get("accept"));
    const auto document = Cached(sources, StrCat(path, version.value_or("")), [&] {
      const VersionPriorities priorities = PrioritiesOf(sources.apis);
      if (version) return AggregatedDiscovery(resources, priorities, path == "/api", *version);
      if (path == "/") return RootPaths(resources);
      return path == "/api" ? ApiVersions(face_.options.advertised_address)
                            : ApiGroups(resources, priorities);
    });
    version ? SendAggregated(request, reply, *version, document->json, document->etag)
            : reply.SendText(200, document->json);
  } else if (path == "/version") {
    reply.Send(200, VersionDocument());
  } else if (path == "/api/v1") {
    reply.Send(200, *ApiResources(resources, "", "v1"));
  } else if (path.starts_with("/apis/")) {
    path.remove_prefix(6);
    const size_t slash = path.find('/');
    if (slash != std::string_view::npos && path.find('/', slash + 1) != std::string_view::npos)
      return false;
    const std::optional<Json> document =
        slash == std::string_view::npos
            ? ApiGroup(resources, PrioritiesOf(sources.apis), path)
            : ApiResources(resources, path.substr(0, slash), path.substr(slash + 1));
    if (!document) return false;
    reply.Send(200, *document);
  } else {
    return false;
  }
  return true;
}

}  // namespace pintle::server::kube
