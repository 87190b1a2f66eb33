// Get of one object; views for all that reads.
#include <utility>

#include "server/kube/handlers/call.h"
#include "server/kube/handlers/conversion_webhook.h"
#include "server/kube/handlers/list_options.h"
#include "server/kube/handlers/settle.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/response/object_items.h"
#include "server/kube/response/table.h"

namespace pintle::server::kube {
namespace {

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

// An item that is cached needs neither the stored value nor its key.
PageEntry FindCachedEntry(const ObjectItems& items, const RequestInfo& info,
                          const StoreView& view) {
  const FindCached find = items.Finder();
  if (find == nullptr || info.resource->converter != nullptr) return {};
  const auto found = view.Range(
      {.range = {StorageKey(*info.resource, {info.name_space, info.name}), ""}, .keys_only = true});
  kv::KeyValueView pair;
  if (!found.ok() || found->kvs.empty() || !kv::ParseKeyValue(*found->kvs.front(), pair)) return {};
  return {.matching_revision = pair.mod_revision, .cached = find(pair.key, pair.mod_revision)};
}

void AnswerGet(const CallPtr& call, const StoreView& confirmed);

void SendEntry(const CallPtr& call, ObjectItems& items, const PageEntry& entry) {
  if (!call->reply.exchange->HasRoom(entry.bytes()))
    return AwaitRoom(call, entry.bytes(), [call] { AnswerGet(call, call->face.store.view()); });
  const Result<ObjectItems::Item> item =
      call->resource().converter == nullptr ? items.Of(entry) : items.OfConverted(entry.pair);
  if (!item.ok()) return call->reply.SendError(item.error());
  if (call->form.transform == Transform::kPartialList)
    return call->reply.SendError(NotAList(call->resource()));
  call->reply.SendEncoded(200, items.Alone(*item));
}

void AnswerGet(const CallPtr& call, const StoreView& confirmed) {
  ObjectItems items(call->face.store, call->resource(), call->form, call->now());
  // Its keys are no older than those of the items. Only a repair takes the store back.
  StoreView view = call->face.store.view();
  if (view.revision() < confirmed.revision()) view = confirmed;
  if (const PageEntry known = FindCachedEntry(items, call->info, view); known.bytes() > 0)
    return SendEntry(call, items, known);
  WithPair(call, view, [call, items = std::move(items)](const Result<StoredPair>& pair) mutable {
    if (!pair.ok()) return call->reply.SendError(pair.error());
    if (call->resource().converter == nullptr) return SendEntry(call, items, {pair->encoded});
    ConvertForGet(call, pair->encoded,
                  [call, items = std::move(items)](const Result<Pairs>& served) mutable {
                    if (!served.ok()) return call->reply.SendError(served.error());
                    SendEntry(call, items, {served->front()});
                  });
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
             AnswerGet(call, *view);
           });
}

void WithObject(const CallPtr& call, absl::AnyInvocable<void(Result<Json>)> use) {
  auto decode = [call, use = std::move(use)](const Result<StoredPair>& pair) mutable {
    if (!pair.ok()) return use(pair.error());
    ConvertForGet(call, pair->encoded,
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
