// Get of one object; views for all that reads.
#include <utility>

#include "server/kube/handlers/await.h"
#include "server/kube/handlers/call.h"
#include "server/kube/handlers/conversion_webhook.h"
#include "server/kube/handlers/list_options.h"
#include "server/kube/response/table.h"

namespace pintle::server::kube {
namespace {

void SendPair(const Call& call, const kv::KeyValueView& pair) {
  if (call.form.transform == Transform::kNone) {
    std::string body;
    if (const Result<Done> made = AppendObject(call.resource(), pair, body); !made.ok())
      return call.reply.SendError(made.error());
    return call.reply.SendText(200, std::move(body));
  }
  Result<Json> object = DecodeStored(call.resource(), pair);
  if (!object.ok()) return call.reply.SendError(object.error());
  SendObject(call, 200, *std::move(object));
}

void AnswerGet(const CallPtr& asked, const StoreView& view, int64_t at_least) {
  const Call& call = *asked;
  const Resource& resource = call.resource();
  if (at_least > view.revision())
    return call.reply.SendError(TooLargeResourceVersion(at_least, view.revision()));
  Result<kv::EncodedKeyValue> pair =
      ReadPair(view, StorageKey(resource, {call.info.name_space, call.info.name}));
  if (!pair.ok()) return call.reply.SendError(pair.error());
  if (*pair == nullptr) return call.reply.SendError(NotFound(resource, call.info.name));
  kv::KeyValueView parsed;
  if (!kv::ParseKeyValue(**pair, parsed))
    return call.reply.SendError(InternalError("unreadable key-value pair in the store"));
  if (IsSealed(parsed.value)) return call.reply.SendError(SealedError(parsed, false));
  if (!call.reply.exchange->HasRoom(parsed.value.size()))
    return AwaitRoom(asked, parsed.value.size(),
                     [asked, at_least] { AnswerGet(asked, asked->face.store.view(), at_least); });
  if (resource.converter == nullptr) return SendPair(call, parsed);
  ConvertPairs(asked, {*pair}, [asked](const Result<Pairs>& converted) {
    if (!converted.ok()) return asked->reply.SendError(converted.error());
    kv::KeyValueView again;
    if (kv::ParseKeyValue(*converted->front(), again)) SendPair(*asked, again);
  });
}

}  // namespace

void HandleGet(CallPtr call) {
  Result<std::optional<int64_t>> version = ParseResourceVersion(call->info.query);
  if (!version.ok()) return call->reply.SendError(version.error());
  WithView(call, /*newest_local=*/*version == 0,
           [call, at_least = version->value_or(0)](const absl::StatusOr<StoreView>& view) {
             if (!view.ok()) return call->reply.SendError(FromMember(view.status(), false));
             AnswerGet(call, *view, at_least);
           });
}

void WithObject(const CallPtr& call, absl::AnyInvocable<void(Result<Json>)> use) {
  WithView(
      call, /*newest_local=*/false,
      [call, use = std::move(use)](const absl::StatusOr<StoreView>& view) mutable {
        if (!view.ok()) return use(FromMember(view.status(), false));
        const ObjectKey key{call->info.name_space, call->info.name};
        const Result<kv::EncodedKeyValue> pair = ReadPair(*view, StorageKey(call->resource(), key));
        if (!pair.ok()) return use(pair.error());
        if (*pair == nullptr) return use(NotFound(call->resource(), key.name));
        ConvertPairs(call, {*pair}, [call, use = std::move(use)](Result<Pairs> converted) mutable {
          if (!converted.ok()) return use(std::move(converted).error());
          kv::KeyValueView parsed;
          if (!kv::ParseKeyValue(*converted->front(), parsed))
            return use(InternalError("unreadable key-value pair in the store"));
          use(DecodeStored(call->resource(), parsed));
        });
      });
}

void SendObject(const Call& call, int http_status, Json object) {
  Result<Json> rendered = RenderObject(call.resource(), call.form, std::move(object), call.now());
  if (!rendered.ok()) return call.reply.SendError(rendered.error());
  call.reply.Send(http_status, *rendered);
}

void WithView(const CallPtr& call, bool newest_local, UseView use) {
  if (newest_local) return use(call->face.store.view());
  AwaitView(call, [call, use = std::move(use)](absl::StatusOr<StoreView> view) mutable {
    if (!view.ok() || call->reply.exchange->HasRoom(0)) return use(std::move(view));
    // As good, by then, as the one that was confirmed.
    AwaitRoom(call, 0, [call, use = std::move(use)]() mutable { use(call->face.store.view()); });
  });
}

}  // namespace pintle::server::kube
