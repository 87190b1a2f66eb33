// A whole collection as a document, for those who have to do something with every object of it. It
// is large: two are read at a time (turns.h).
#include <utility>

#include "server/kube/handlers/call.h"
#include "server/kube/handlers/list_options.h"
#include "server/kube/handlers/page_reader.h"
#include "server/kube/handlers/wait_for_client.h"

namespace pintle::server::kube {
namespace {

constexpr int64_t kPairsInTurn = 100;

class CollectionReader : public std::enable_shared_from_this<CollectionReader> {
 public:
  using Finished = absl::AnyInvocable<void(Result<Json>)>;

  CollectionReader(CallPtr call, ListOptions options, Finished done)
      : call_(std::move(call)),
        options_(std::move(options)),
        rest_(options_.RestOf(call_->resource(), TakeRange(call_->info, options_.selection))),
        reader_(call_, options_.selection),
        done_(std::move(done)) {}

  void Start() {
    WithView(call_, false, [self = shared_from_this()](const absl::StatusOr<ViewPtr>& view) {
      if (!view.ok()) return self->done_(FromMember(view.status(), false));
      self->Queue();
    });
  }

 private:
  void Queue() {
    const bool waits = call_->face.large_reads.Enter(
        call_->reply.exchange->executor(),
        [self = shared_from_this()](Turns::TurnPtr turn) { self->Begin(std::move(turn)); });
    if (!waits) done_(TooManyRequests("Too many requests, please try again later."));
  }

  void Begin(Turns::TurnPtr turn) {
    // Without the turn: two clients that do not read would stop all others.
    if (!call_->reply.exchange->HasRoom(0))
      return WaitForClient(call_, 0, [self = shared_from_this()] { self->Queue(); });
    turn_ = std::move(turn);
    // At least as new as the view that Start confirmed.
    const Result<int64_t> revision = options_.RevisionIn(*call_->face.member.view());
    if (!revision.ok()) return done_(revision.error());
    revision_ = *revision;
    Step();
  }

  int64_t wanted() const {
    return options_.limit > 0 ? options_.limit - std::ssize(items_) : INT64_MAX;
  }

  void Step() {
    reader_.Read({rest_, revision_, kPairsInTurn, wanted()},
                 [self = shared_from_this()](Result<SelectedPage> page) {
                   if (!page.ok()) return self->done_(std::move(page).error());
                   self->TakePage(*std::move(page));
                 });
  }

  void TakePage(SelectedPage page) {
    for (const kv::EncodedKeyValue& encoded : page.pairs) {
      if (Result<Done> added = Add(*encoded); !added.ok()) return done_(added.error());
    }
    if (!page.next_key) return Finish(nullptr);
    rest_.key = *std::move(page.next_key);
    if (wanted() == 0) return Finish(&rest_);
    call_->reply.exchange->executor().Post([self = shared_from_this()] { self->Step(); });
  }

  Result<Done> Add(const std::string& encoded) {
    kv::KeyValueView pair;
    kv::ParseKeyValue(encoded, pair);
    Result<Json> decoded = DecodeStored(call_->resource(), pair);
    // Or one such value would keep its namespace from being deleted.
    if (!decoded.ok() && call_->info.verb == Verb::kDeleteCollection && !IsSealed(pair.value))
      decoded = Json{{"metadata", {{"name", pair.key.substr(pair.key.rfind('/') + 1)}}}};
    KUBE_ASSIGN_OR_RETURN(Json object, std::move(decoded));
    object.erase("kind");
    object.erase("apiVersion");
    items_.push_back(std::move(object));
    return Done{};
  }

  void Finish(const kv::KeyRange* rest) {
    const Resource& resource = call_->resource();
    done_(Json{{"kind", resource.ListKind()},
               {"apiVersion", resource.group_version()},
               {"metadata", ListMetadata(*call_, options_, revision_, rest)},
               {"items", std::move(items_)}});
  }

  const CallPtr call_;
  ListOptions options_;
  kv::KeyRange rest_;
  PageReader reader_;
  Finished done_;
  Turns::TurnPtr turn_;
  int64_t revision_ = 0;
  Json items_ = Json::array();
};

}  // namespace

void ReadCollection(CallPtr call, ListOptions options,
                    absl::AnyInvocable<void(Result<Json>)> done) {
  std::make_shared<CollectionReader>(std::move(call), std::move(options), std::move(done))->Start();
}

}  // namespace pintle::server::kube
