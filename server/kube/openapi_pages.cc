#include "server/kube/openapi_pages.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "object/model/apidocs/operations.h"
#include "object/text.h"
#include "server/kube/handlers/await.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kV2Path = "/openapi/v2", kV3Path = "/openapi/v3";
constexpr std::string_view kV2Protobuf = "application/com.github.proto-openapi.spec.v2";

struct DocumentRequest {
  RegistryPtr registry;  // owns `body`
  CallPtr call;
  std::string path, hash, known_etags;
  bool as_protobuf = false;
  const OpenApiDocuments::Body* body = nullptr;
};

// Empty: `path` is not that of a group version's document.
std::string_view GroupVersionIn(std::string_view path) {
  return path.starts_with("/openapi/v3/") ? path.substr(kV3Path.size() + 1) : std::string_view();
}

void SendDocument(const std::shared_ptr<DocumentRequest>& request) {
  net::HttpExchange& exchange = *request->call->reply.exchange;
  const OpenApiDocuments::Body& body = *request->body;
  if (!request->hash.empty() && request->hash != body.hash) {
    net::Headers headers = request->call->reply.MakeHeaders("text/plain; charset=utf-8");
    headers.Add("location", StrCat(request->path, "?hash=", body.hash));
    return exchange.Respond(301, std::move(headers), "");
  }
  const std::string etag = StrCat("\"", body.hash, "\"");
  const bool is_known = Contains(request->known_etags, etag);
  if (!is_known && !exchange.HasRoom(body.bytes.size()))
    return AwaitRoom(request->call, body.bytes.size(), [request] { SendDocument(request); });
  net::Headers headers = request->call->reply.MakeHeaders(
      request->as_protobuf ? "application/octet-stream" : kJsonType);
  headers.Add("etag", etag);
  headers.Add("vary", "Accept");
  exchange.Respond(is_known ? 304 : 200, std::move(headers), is_known ? "" : body.bytes);
}

}  // namespace

const OpenApiDocuments::Body& OpenApiPages::Build(const RegistryPtr& registry,
                                                  const std::string& path, bool as_protobuf) {
  const base::MutexLock lock(mutex_);
  OpenApiDocuments& documents = registry->documents();
  if (last_ != nullptr && last_ != registry) documents.Reuse(last_->documents());
  last_ = registry;
  if (path == kV2Path) return as_protobuf ? documents.V2Protobuf() : documents.V2Json();
  return path == kV3Path ? documents.V3Index() : *documents.V3(GroupVersionIn(path));
}

bool OpenApiPages::Handle(const CallPtr& call) {
  const net::HttpRequest& request = call->request;
  if (!request.path.starts_with("/openapi/")) return false;
  RegistryPtr registry = face_.kinds.registry();
  const std::string_view group_version = GroupVersionIn(request.path);
  if (request.path != kV2Path && request.path != kV3Path &&
      std::ranges::none_of(registry->resources(), [&](const Resource* each) {
        return GroupVersionPath(*each) == group_version;
      }))
    return false;
  auto wanted = std::make_shared<DocumentRequest>(DocumentRequest{
      .registry = std::move(registry),
      .call = call,
      .path = request.path,
      .hash = group_version.empty()
                  ? ""
                  : std::string(QueryParameters::Parse(request.query).Get("hash")),
      .known_etags = std::string(request.headers.Get("if-none-match")),
      .as_protobuf =
          request.path == kV2Path && Contains(request.headers.Get("accept"), kV2Protobuf)});
  AwaitWorker(
      call, face_.options.openapi_worker,
      [this, &own = *wanted] { own.body = &Build(own.registry, own.path, own.as_protobuf); },
      [wanted] { SendDocument(wanted); });
  return true;
}

}  // namespace pintle::server::kube
