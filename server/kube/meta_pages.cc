#include "server/kube/meta_pages.h"

#include <algorithm>
#include <utility>

#include "object/text.h"
#include "server/kube/request/discovery.h"

namespace pintle::server::kube {
namespace {

void SendDiscovery(const net::HttpRequest& request, const Reply& reply,
                   const ResourceList& resources, bool core, const Json& plain) {
  const std::optional<std::string> version = AggregatedVersion(request.headers.Get("accept"));
  if (!version) return reply.Send(200, plain);
  net::Headers headers = reply.MakeHeaders(
      StrCat("application/json;g=apidiscovery.k8s.io;v=", *version, ";as=APIGroupDiscoveryList"));
  headers.Add("vary", "Accept");
  reply.exchange->Respond(200, std::move(headers),
                          Dump(AggregatedDiscovery(resources, core, *version)));
}

Json RootPaths(const ResourceList& resources) {
  Json paths = Json::array({"/api", "/api/v1", "/apis"});
  for (const Resource* row : resources) {
    for (const std::string& path :
         {StrCat("/apis/", row->group), StrCat("/apis/", row->group, "/", row->version)}) {
      if (!row->group.empty() && std::find(paths.begin(), paths.end(), path) == paths.end())
        paths.push_back(path);
    }
  }
  for (const char* path : {"/flagz", "/healthz", "/livez", "/openapi/v2", "/openapi/v3", "/readyz",
                           "/statusz", "/version"})
    paths.push_back(path);
  return {{"paths", std::move(paths)}};
}

}  // namespace

bool MetaPages::Handle(const CallPtr& call) {
  return HandleDiscovery(call->request, call->reply) || openapi_.Handle(call) ||
         HandleIssuer(call->request, call->reply);
}

bool MetaPages::HandleDiscovery(const net::HttpRequest& request, const Reply& reply) {
  if (request.method != "GET") return false;
  std::string_view path = request.path;
  if (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  const RegistryPtr registry = face_.kinds.registry();
  const RemoteApis::Kinds remote = face_.apis.kinds();
  ResourceList with_remote;
  if (!remote.empty()) {
    with_remote = registry->resources();
    for (const auto& each : remote) with_remote.push_back(each.get());
  }
  const ResourceList& resources = remote.empty() ? registry->resources() : with_remote;
  if (path == "/") {
    reply.Send(200, RootPaths(resources));
  } else if (path == "/version") {
    reply.Send(200, VersionDocument());
  } else if (path == "/api") {
    SendDiscovery(request, reply, resources, true, ApiVersions(face_.options.advertised_address));
  } else if (path == "/apis") {
    SendDiscovery(request, reply, resources, false, ApiGroups(resources));
  } else if (path == "/api/v1") {
    reply.Send(200, *ApiResources(resources, "", "v1"));
  } else if (path.starts_with("/apis/")) {
    path.remove_prefix(6);
    const size_t slash = path.find('/');
    if (slash != std::string_view::npos && path.find('/', slash + 1) != std::string_view::npos)
      return false;
    const std::optional<Json> document =
        slash == std::string_view::npos
            ? ApiGroup(resources, path)
            : ApiResources(resources, path.substr(0, slash), path.substr(slash + 1));
    if (!document) return false;
    reply.Send(200, *document);
  } else {
    return false;
  }
  return true;
}

}  // namespace pintle::server::kube
