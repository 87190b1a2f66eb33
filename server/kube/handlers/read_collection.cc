// A whole collection as a document, for those who have to do something with every object of it. It
// is large: two are read at a time (turns.h).
#include <utility>

#include "server/kube/handlers/call.h"
#include "server/kube/handlers/conversion_webhook.h"
#include "server/kube/handlers/list_options.h"

namespace pintle::server::kube {
namespace {

constexpr int64_t kPairsInTurn = 100;

class CollectionReader : public std::enable_shared_from_this<CollectionReader> {
 public:
  using Finished = absl::AnyInvocable<void(Result<Json>)>;

  CollectionReader(CallPtr call, Selection selection, Finished done)
      : call_(std::move(call)), selection_(std::move(selection)), done_(std::move(done)) {}

  void Start() {
    const bool waits = call_->face.large_reads.Enter(
        call_->reply.exchange->executor(), [self = shared_from_this()](Turns::TurnPtr turn) {
          self->turn_ = std::move(turn);
          WithView(self->call_, false, [self](absl::StatusOr<ViewPtr> view) {
            if (!view.ok()) return self->done_(FromMember(view.status(), false));
            self->view_ = *std::move(view);
            self->rest_ = CollectionRange(self->call_->resource(), self->call_->info.name_space);
            self->Step();
          });
        });
    if (!waits) done_(TooManyRequests("Too many requests, please try again later."));
  }

 private:
  void Step() {
    kv::RangeRequest request;
    request.range = rest_;
    request.revision = view_->revision();
    request.limit = kPairsInTurn;
    request.skip_count = true;
    const absl::StatusOr<kv::RangeResult> page = view_->Range(request);
    if (!page.ok()) return done_(FromMember(page.status(), false));
    ConvertPairs(call_, page->kvs,
                 [self = shared_from_this(), page = *page](Result<Pairs> converted) mutable {
                   if (!converted.ok()) return self->done_(converted.error());
                   page.kvs = *std::move(converted);
                   self->TakePage(page);
                 });
  }

  void TakePage(const kv::RangeResult& page) {
    for (const kv::EncodedKeyValue& encoded : page.kvs) {
      if (Result<Done> added = Add(*encoded); !added.ok()) return done_(added.error());
    }
    if (!page.more) return Finish();
    call_->reply.exchange->executor().Post([self = shared_from_this()] { self->Step(); });
  }

  Result<Done> Add(const std::string& encoded) {
    kv::KeyValueView pair;
    if (!kv::ParseKeyValue(encoded, pair)) return InternalError("unreadable pair in the store");
    if (IsSealed(pair.value)) return SealedError(pair, true);
    rest_.key.assign(pair.key);
    rest_.key.push_back('\0');
    KUBE_ASSIGN_OR_RETURN(Json object, DecodeStored(call_->resource(), pair));
    if (!selection_.Matches(object)) return Done{};
    object.erase("kind");
    object.erase("apiVersion");
    items_.push_back(std::move(object));
    return Done{};
  }

  void Finish() {
    const Resource& resource = call_->resource();
    done_(Json{{"kind", resource.ListKind()},
               {"apiVersion", resource.group_version()},
               {"metadata", {{"resourceVersion", StrCat(view_->revision())}}},
               {"items", std::move(items_)}});
  }

  const CallPtr call_;
  const Selection selection_;
  Finished done_;
  Turns::TurnPtr turn_;
  ViewPtr view_;
  kv::KeyRange rest_;
  Json items_ = Json::array();
};

}  // namespace

void ReadCollection(CallPtr call, Selection selection,
                    absl::AnyInvocable<void(Result<Json>)> done) {
  std::make_shared<CollectionReader>(std::move(call), std::move(selection), std::move(done))
      ->Start();
}

}  // namespace pintle::server::kube
