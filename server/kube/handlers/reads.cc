// Get of one object; views for all that reads.
#include <functional>
#include <utility>

#include "server/kube/handlers/call.h"
#include "server/kube/handlers/conversion_webhook.h"
#include "server/kube/handlers/list_options.h"
#include "server/kube/handlers/settle.h"
#include "server/kube/meta/member_error.h"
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

// The pair that the call names, or 404.
template <typename Next>
void WithPair(const CallPtr& call, StoreView view, Next next) {
  auto read = [&info = call->info, view = std::move(view)]() -> Result<StoredPair> {
    auto pair = ReadPair(view, StorageKey(*info.resource, {info.name_space, info.name}));
    if (pair.ok() && !*pair) return NotFound(*info.resource, info.name);
    return pair;
  };
  Settle(call, Wait::kOutside, std::move(read), std::move(next));
}

void AnswerGet(const CallPtr& asked, const Result<StoredPair>& pair) {
  const Call& call = *asked;
  if (!pair.ok()) return call.reply.SendError(pair.error());
  const StoredPair& parsed = *pair;
  if (IsSealed(parsed.value)) return call.reply.SendError(SealedError(parsed, false));
  if (!call.reply.exchange->HasRoom(parsed.value.size()))
    return AwaitRoom(asked, parsed.value.size(), [asked] {
      WithPair(asked, asked->face.store.view(), std::bind_front(AnswerGet, asked));
    });
  if (call.resource().converter == nullptr) return SendPair(call, parsed);
  ConvertPairs(asked, {pair->encoded}, [asked](const Result<Pairs>& converted) {
    if (!converted.ok()) return asked->reply.SendError(converted.error());
    kv::KeyValueView again;
    if (kv::ParseKeyValue(*converted->front(), again)) SendPair(*asked, again);
  });
}

}  // namespace

void HandleGet(CallPtr call) {
  if (call->info.query.Flag("export"))
    return call->reply.SendError(
        BadRequest("the export parameter, deprecated since v1.14, is no longer supported"));
  Result<std::optional<int64_t>> version = ParseResourceVersion(call->info.query);
  if (!version.ok()) return call->reply.SendError(version.error());
  WithView(call, /*newest_local=*/*version == 0,
           [call, at_least = version->value_or(0)](const absl::StatusOr<StoreView>& view) {
             if (!view.ok()) return call->reply.SendError(FromMember(view.status(), false));
             if (at_least > view->revision())
               return call->reply.SendError(TooLargeResourceVersion(at_least, view->revision()));
             WithPair(call, *view, std::bind_front(AnswerGet, call));
           });
}

void WithObject(const CallPtr& call, absl::AnyInvocable<void(Result<Json>)> use) {
  auto decode = [call, use = std::move(use)](const Result<StoredPair>& pair) mutable {
    if (!pair.ok()) return use(pair.error());
    ConvertPairs(call, {pair->encoded},
                 [call, use = std::move(use)](Result<Pairs> converted) mutable {
                   if (!converted.ok()) return use(std::move(converted).error());
                   kv::KeyValueView parsed;
                   if (!kv::ParseKeyValue(*converted->front(), parsed))
                     return use(InternalError("unreadable key-value pair in the store"));
                   use(DecodeStored(call->resource(), parsed));
                 });
  };
  WithView(call, /*newest_local=*/false, [call, decode = std::move(decode)](auto view) mutable {
    if (!view.ok()) return decode(FromMember(view.status(), false));
    WithPair(call, *std::move(view), std::move(decode));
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
