#include "server/kube/meta_pages.h"

#include <algorithm>
#include <utility>

#include "object/text.h"
#include "server/kube/request/discovery.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kTextType = "text/plain; charset=utf-8";
constexpr std::string_view kV2Protobuf = "application/com.github.proto-openapi.spec.v2";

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

bool MetaPages::Handle(const net::HttpRequest& request, const Reply& reply) {
  return HandleDiscovery(request, reply) || HandleOpenApi(request, reply) ||
         HandleIssuer(request, reply);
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

void MetaPages::SendDocument(const net::HttpRequest& request, const Reply& reply,
                             std::string_view content_type, const OpenApiDocuments::Body& body) {
  const std::string etag = StrCat("\"", body.hash, "\"");
  net::Headers headers;
  headers.Add("content-type", std::string(content_type));
  headers.Add("etag", etag);
  headers.Add("vary", "Accept");
  headers.Add("cache-control", "no-cache, private");
  if (Contains(request.headers.Get("if-none-match"), etag))
    return reply.exchange->Respond(304, std::move(headers), "");
  reply.exchange->Respond(200, std::move(headers), body.bytes);
}

bool MetaPages::HandleOpenApi(const net::HttpRequest& request, const Reply& reply) {
  constexpr std::string_view kV3 = "/openapi/v3/";
  if (request.method != "GET") return false;
  const std::string_view path = request.path;
  if (!path.starts_with("/openapi/")) return false;
  const RegistryPtr registry = face_.kinds.registry();
  OpenApiDocuments& documents = registry->documents();
  if (path == "/openapi/v2") {
    const bool protobuf = Contains(request.headers.Get("accept"), kV2Protobuf);
    if (protobuf) {
      SendDocument(request, reply, "application/octet-stream", documents.V2Protobuf());
    } else {
      SendDocument(request, reply, kJsonType, documents.V2Json());
    }
    return true;
  }
  if (path == "/openapi/v3") {
    SendDocument(request, reply, kJsonType, documents.V3Index());
    return true;
  }
  if (!path.starts_with(kV3)) return false;
  const std::string_view group_version = path.substr(kV3.size());
  const OpenApiDocuments::Body* body = documents.V3(group_version);
  if (body == nullptr) return false;
  const QueryParameters query = QueryParameters::Parse(request.query);
  const std::string_view hash = query.Get("hash");
  if (!hash.empty() && hash != body->hash) {
    net::Headers headers = reply.MakeHeaders(kTextType);
    headers.Add("location", StrCat(path, "?hash=", body->hash));
    reply.exchange->Respond(301, std::move(headers), "");
    return true;
  }
  SendDocument(request, reply, kJsonType, *body);
  return true;
}

}  // namespace pintle::server::kube
