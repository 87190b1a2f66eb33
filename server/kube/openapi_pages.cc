#include "server/kube/openapi_pages.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "object/model/apidocs/operations.h"
#include "object/text.h"
#include "server/kube/handlers/await.h"
#include "server/kube/handlers/filters/compression.h"
#include "server/kube/request/discovery.h"
#include "server/kube/response/gzip_encoder.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kV2Path = "/openapi/v2", kV3Path = "/openapi/v3";
constexpr std::string_view kV2Protobuf = "application/com.github.proto-openapi.spec.v2";

// Empty: `path` is not that of a group version's document.
std::string_view GroupVersionIn(std::string_view path) {
  return path.starts_with("/openapi/v3/") ? path.substr(kV3Path.size() + 1) : std::string_view();
}

base::SharedBytes GzipOfDocument(const OpenApiDocuments::Body& body) {
  constexpr size_t kBatchBytes = size_t{512} << 10;
  GzipEncoder encoder;
  std::string batch, gzip;
  for (const base::SharedBytes& piece : body.pieces) {
    batch += *piece;
    if (batch.size() < kBatchBytes) continue;
    gzip += encoder.Compress(batch, /*is_last=*/false);
    batch.clear();
  }
  return base::SharedBytes::Join({gzip, encoder.Compress(batch, /*is_last=*/true)});
}

}  // namespace

base::SharedBytes CompressedDocuments::Of(const OpenApiDocuments::BodyPtr& body) {
  const auto known =
      std::ranges::find_if(entries_, [&](const Entry& each) { return each.body.lock() == body; });
  if (known != entries_.end()) {
    entries_.splice(entries_.begin(), entries_, known);
    return known->gzip;
  }
  base::SharedBytes gzip = GzipOfDocument(*body);
  entries_.push_front({body, gzip});
  size_t room = max_bytes_;
  entries_.remove_if([&room](const Entry& each) {
    if (each.body.expired() || each.gzip->size() > room) return true;
    room -= each.gzip->size();
    return false;
  });
  return gzip;
}

struct OpenApiPages::Request {
  RegistryPtr registry;
  CallPtr call;
  std::string path, hash, known_etags;
  bool as_protobuf = false, accepts_gzip = false;
  OpenApiDocuments::BodyPtr body{};
  base::SharedBytes gzip{};  // null: the body is not sent, or not compressed

  std::string etag() const { return StrCat("\"", body->hash, "\""); }
  bool is_outdated() const { return !hash.empty() && hash != body->hash; }
  bool is_known() const { return Contains(known_etags, etag()); }
};

void OpenApiPages::DropOutdated(const Registry& current) {
  const base::MutexLock lock(mutex_);
  if (2 * current.custom_count() >= max_custom_count_) return;
  compressed_.Clear();
  documents_.reset();
  registry_.reset();
  max_custom_count_ = 0;
}

void OpenApiPages::Build(Request& request) {
  const base::MutexLock lock(mutex_);
  if (!documents_) documents_.emplace(BuiltInSchema(), GitVersion());
  if (registry_ != request.registry) {
    max_custom_count_ = std::max(max_custom_count_, request.registry->custom_count());
    const RegistryPtr older = std::exchange(registry_, nullptr);  // in case this throws
    documents_->SetResources(request.registry->resources());
    registry_ = request.registry;
  }
  if (request.path == kV2Path) {
    request.body = request.as_protobuf ? documents_->V2Protobuf() : documents_->V2Json();
  } else {
    request.body = request.path == kV3Path ? documents_->V3Index()
                                           : documents_->V3(GroupVersionIn(request.path));
  }
  if (request.accepts_gzip && request.body->size > CompressingExchange::kThresholdBytes &&
      !request.is_outdated() && !request.is_known())
    request.gzip = compressed_.Of(request.body);
}

void OpenApiPages::Send(const std::shared_ptr<Request>& request) {
  const Call& call = *request->call;
  net::HttpExchange& exchange = *call.reply.exchange;
  const OpenApiDocuments::Body& body = *request->body;
  if (request->is_outdated()) {
    net::Headers headers = call.reply.MakeHeaders("text/plain; charset=utf-8");
    headers.Add("location", StrCat(request->path, "?hash=", body.hash));
    return exchange.Respond(301, std::move(headers), "");
  }
  const size_t bytes = request->gzip ? request->gzip->size() : body.size;
  if (!request->is_known() && !exchange.HasRoom(bytes))
    return AwaitRoom(request->call, bytes, [request] { Send(request); });
  net::Headers headers =
      call.reply.MakeHeaders(request->as_protobuf ? "application/octet-stream" : kJsonType);
  headers.Add("etag", request->etag());
  headers.Add("vary", "Accept");
  if (request->is_known()) return exchange.Respond(304, std::move(headers), "");
  if (!request->gzip) return exchange.Respond(200, std::move(headers), body.Join());
  call.compressing->PayWith(nullptr);  // or it would be compressed again
  exchange.Respond(200, LabeledAsGzip(std::move(headers)), std::string(*request->gzip));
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
  auto wanted = std::make_shared<Request>(
      Request{.registry = std::move(registry),
              .call = call,
              .path = request.path,
              .hash = group_version.empty()
                          ? ""
                          : std::string(QueryParameters::Parse(request.query).Get("hash")),
              .known_etags = std::string(request.headers.Get("if-none-match")),
              .as_protobuf =
                  request.path == kV2Path && Contains(request.headers.Get("accept"), kV2Protobuf),
              .accepts_gzip = call->compressing != nullptr});
  AwaitWorker(
      call, face_.options.openapi_worker, [this, &own = *wanted] { Build(own); },
      [wanted] { Send(wanted); });
  return true;
}

}  // namespace pintle::server::kube
