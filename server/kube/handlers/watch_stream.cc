#include "server/kube/handlers/watch_stream.h"

#include <algorithm>
#include <utility>

#include "absl/hash/hash.h"
#include "absl/strings/escaping.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"
#include "server/kube/handlers/await.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/random.h"
#include "server/kube/metrics/api_metrics.h"
#include "server/kube/request/websocket.h"
#include "server/kube/response/event_frame.h"
#include "server/kube/response/list_body.h"
#include "server/kube/response/object_text.h"
#include "server/kube/response/table.h"
#include "server/kube/selection/selected_watch.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

namespace {

std::string NameOfForm(const Resource& resource, const ResponseForm& form) {
  return StrCat(resource.group_version(), "/", resource.kind, "/", static_cast<int>(form.encoding),
                static_cast<int>(form.transform), static_cast<int>(form.include_object),
                form.meta_version, "/", resource.crd == nullptr ? 0 : resource.crd->revision);
}

// Of what a WebSocket's client offers: the one that upstream speaks, or else any but its token. A
// browser hangs up when it offered something and none is taken.
std::string_view SubprotocolOf(const net::HttpRequest& request) {
  std::string_view chosen;
  for (const std::string_view name : OfferedSubprotocols(request)) {
    if (name == "base64.binary.k8s.io") return name;
    if (chosen.empty() && !name.starts_with(kTokenSubprotocol)) chosen = name;
  }
  return chosen;
}

// An empty list in the client's own form, from which it builds the list that it was sent in events.
std::string ListBlueprint(const Call& call) {
  ResponseForm form = call.form;
  form.pretty = false;
  const std::unique_ptr<ListBody> list =
      ListBody::Create(call.resource(), form, call.now(), call.face.messages);
  list->Begin(0);
  list->End(Json::object());
  return absl::Base64Escape(list->TakeAll() + (form.encoding == Encoding::kJson ? "\n" : ""));
}

}  // namespace

WatchStream::WatchStream(CallPtr call, WatchOptions options)
    : call_(std::move(call)),
      options_(std::move(options)),
      form_name_(NameOfForm(call_->resource(), call_->form)),
      connection_(absl::HashOf(call_->request.peer)),
      range_(TakeRange(call_->info, options_.selection)),
      reader_(call_, options_.selection) {}

bool WatchStream::Open() {
  net::HttpExchange& exchange = *call_->reply.exchange;
  if (!net::OffersWebSocket(call_->request)) {
    const Encoding encoding = call_->form.encoding;
    const std::string_view stream = encoding == Encoding::kProtobuf ? ";stream=watch" : "";
    exchange.Start(200, call_->reply.MakeHeaders(StrCat(ContentTypeOf(encoding), stream)));
    return true;
  }
  net::Headers headers;
  if (const std::string_view protocol = SubprotocolOf(call_->request); !protocol.empty())
    headers.Add("sec-websocket-protocol", std::string(protocol));
  socket_ = exchange.Upgrade(std::move(headers), [](const std::string& /*ignored*/) {});
  if (!socket_) call_->reply.SendError(BadRequest("the WebSocket's handshake is not complete"));
  return socket_;
}

void WatchStream::Start(const std::optional<StoreView>& view) {
  if (!Open()) return;
  net::HttpExchange& exchange = *call_->reply.exchange;
  // Keeps this alive until the client is gone or the answer is finished.
  exchange.OnClose([self = shared_from_this()] {
    self->finished_ = true;
    self->subscription_.reset();
    self->definition_changes_.reset();
    self->end_timer_.reset();
    self->bookmark_timer_.reset();
    self->leader_timer_.reset();
    self->batch_timer_.reset();
  });
  exchange.OnDrain([weak = weak_from_this()] {
    if (auto self = weak.lock()) self->Pump();
  });
  // Clients resume after a closed connection, even from the middle of a revision.
  exchange.OnShutdown([weak = weak_from_this()] {
    if (auto self = weak.lock()) self->FinishWithBookmark();
  });
  StartTimers();
  if (const auto& crd = call_->resource().crd)
    definition_changes_ = SubscribeTo({.range = {crd->key, ""}});
  Begin(view);
}

void WatchStream::Begin(const std::optional<StoreView>& view) {
  const int64_t asked = options_.resource_version.value_or(0);
  if (!view) {
    Subscribe(asked + 1);
  } else if (!options_.initial_state) {
    Subscribe(view->revision() + 1);
  } else if (asked > view->revision()) {
    return SendError(TooLargeResourceVersion(asked, view->revision()));
  } else {
    initial_revision_ = view->revision();
    initial_rest_ = range_;
    if (call_->form.encoding == Encoding::kProtobuf)
      initial_messages_ =
          std::make_unique<ObjectMessages>(call_->resource(), call_->form, call_->face.messages);
  }
  Pump();
}

void WatchStream::StartTimers() {
  const absl::Duration least = call_->face.options.default_watch_timeout;
  // Spread out, so that the watches of a restarted server do not all end together.
  const absl::Duration timeout =
      options_.timeout_seconds > 0
          ? absl::Seconds(options_.timeout_seconds)
          : least + absl::Milliseconds(RandomBelow(absl::ToInt64Milliseconds(least) + 1));
  net::Executor& executor = call_->reply.exchange->executor();
  end_timer_ = executor.After(timeout, [weak = weak_from_this()] {
    auto self = weak.lock();
    if (self == nullptr || self->finished_) return;
    self->Pump();
    if (self->options_.bookmarks) self->SendProgress();
    self->Finish();
  });
  if (options_.bookmarks) RestartBookmarks();
  WatchLeader(std::nullopt);
}

// A member that is cut off gets no events, and its clients' caches must not go stale silently.
// `lost_at`: the number of leader changes at the previous look, if there was no leader then.
void WatchStream::WatchLeader(std::optional<int64_t> lost_at) {
  constexpr absl::Duration kInterval = absl::Seconds(5);  // longer than an election
  net::Executor& executor = call_->reply.exchange->executor();
  leader_timer_ = executor.After(kInterval, [weak = weak_from_this(), lost_at] {
    const auto self = weak.lock();
    if (self == nullptr || self->finished_) return;
    const Store& store = self->call_->face.store;
    if (store.has_leader()) return self->WatchLeader(std::nullopt);
    const int64_t changes = store.leader_changes();
    if (changes != lost_at) return self->WatchLeader(changes);
    self->SendError(FromMember(absl::UnavailableError("etcdserver: no leader"), false));
  });
}

void WatchStream::RestartBookmarks() {
  net::Executor& executor = call_->reply.exchange->executor();
  bookmark_timer_ =
      executor.After(call_->face.options.bookmark_interval, [weak = weak_from_this()] {
        auto self = weak.lock();
        if (self == nullptr || self->finished_) return;
        self->SendProgress();
        self->RestartBookmarks();
      });
}

void WatchStream::Subscribe(int64_t from_revision) {
  last_revision_ = from_revision - 1;
  const Matcher& matcher = reader_.matcher();
  if (!matcher.matches_all()) {
    subscription_ = SubscribeToSelection(call_->face.store, *call_->face.indexes,
                                         call_->reply.exchange->executor(), matcher, range_,
                                         from_revision, Waker());
    return;
  }
  // A DELETED event carries the last state.
  subscription_ = SubscribeTo({.range = range_,
                               .start_revision = from_revision,
                               .prev_kv_of_deletes = true,
                               .large_revisions = watch::LargeRevisions::kInParts});
}

// The client then starts a new watch, which is served by the new schema.
void WatchStream::CheckDefinition() {
  if (definition_changes_ == nullptr || outdated_) return;
  int64_t changed_at = 0;
  for (watch::Batch batch{.more = true}; batch.more;) {
    batch = definition_changes_->Next(kBatchBytes);
    if (!batch.events.empty()) changed_at = batch.events.back().event->revision.main;
    if (batch.compacted || !batch.error.ok()) break;
  }
  definition_revision_ = std::max(definition_revision_, changed_at);
  // Events are published before the store shows them, and the registry follows the store.
  const bool is_readable = call_->face.store.view().revision() >= definition_revision_;
  if (!is_readable) return PostPump();
  if (std::exchange(checked_revision_, definition_revision_) == definition_revision_) return;
  const Resource& own = call_->resource();
  const RegistryPtr registry = call_->face.kinds.registry();
  const Resource* current = registry->Find(own.group, own.version, own.plural);
  outdated_ =
      current == nullptr || current->crd == nullptr || current->crd->identity != own.crd->identity;
}

std::unique_ptr<watch::Subscription> WatchStream::SubscribeTo(watch::SubscribeOptions options) {
  return call_->face.store.Watch(std::move(options), Waker(), OnPendingKey::kWait);
}

std::function<void()> WatchStream::Waker() {
  return [weak = weak_from_this(), &executor = call_->reply.exchange->executor()] {
    executor.Post([weak] {
      if (auto self = weak.lock()) self->Wake();
    });
  };
}

void WatchStream::Wake() {
  if (finished_ || batch_timer_ != nullptr) return;
  FaceContext& face = call_->face;
  const absl::Duration delay = face.watch_batching.DelayAt(face.options.monotonic_now());
  if (delay == absl::ZeroDuration()) return Pump();
  batch_timer_ = call_->reply.exchange->executor().After(delay, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->batch_timer_.reset();
    self->Pump();
  });
}

void WatchStream::PostPump() {
  if (std::exchange(pump_posted_, true)) return;
  Yield(call_, [weak = weak_from_this()] {
    auto self = weak.lock();
    if (self == nullptr) return;
    self->pump_posted_ = false;
    self->Pump();
  });
}

void WatchStream::Pump() {
  if (finished_ || waiting_ || full()) return;  // when full, OnDrain calls again
  CheckDefinition();
  if (initial_revision_ != 0) return PumpInitial();
  PumpEvents();
  Flush();
}

void WatchStream::PumpInitial() {
  waiting_ = true;
  reader_.Read({initial_rest_, initial_revision_, initial_slice_, INT64_MAX,
                initial_messages_ == nullptr ? nullptr : initial_messages_->Finder()},
               [self = shared_from_this()](const Result<SelectedPage>& page) {
                 self->waiting_ = false;
                 if (self->finished_) return;
                 if (!page.ok()) return self->SendError(page.error());
                 self->SendPage(*page);
                 self->Flush();
                 self->PostPump();
               });
}

void WatchStream::SendPage(const SelectedPage& page) {
  size_t sent = 0, bytes = 0;
  for (const kv::EncodedKeyValue& each : page.pairs) bytes += each == nullptr ? 0 : each->size();
  for (const SelectedPage::Cached& each : page.cached) bytes += each.item.size;
  kv::KeyValueView pair;
  for (auto cached = page.cached.begin(); sent < page.pairs.size() && !HasEnough(); ++sent) {
    if (page.pairs[sent] == nullptr) {
      pair.key = cached->key;
      SendInitialMessage(*(cached++)->item.bytes);
    } else {
      kv::ParseKeyValue(*page.pairs[sent], pair = {});
      SendInitial(pair);
    }
    if (finished_) return;
  }
  if (sent > 0) initial_rest_.key = kv::KeyAfter(pair.key);
  call_->face.metrics->RecordWatchEvents(call_->resource(), sent);
  // What a turn cannot send would be read twice.
  const int64_t fitting =
      bytes == 0 ? kMostInSlice : kMaxUnsentBytes * 3 / 4 * page.pairs.size() / bytes;
  initial_slice_ = std::clamp<int64_t>(fitting, 1, std::min(initial_slice_ * 2, kMostInSlice));
  if (sent < page.pairs.size()) return;
  if (page.next_key) {
    initial_rest_.key = *page.next_key;
    return;
  }
  const int64_t revision = std::exchange(initial_revision_, 0);
  initial_messages_.reset();
  if (options_.bookmarks) SendBookmark(revision, /*ends_initial=*/true);
  Subscribe(revision + 1);
}

void WatchStream::SendInitial(const kv::KeyValueView& pair) {
  if (initial_messages_ == nullptr)
    return SendUnshared("ADDED", pair, std::exchange(first_frame_, false));
  const Result<kv::EncodedKeyValue> message = initial_messages_->Of(pair);
  if (!message.ok()) return SendError(message.error());
  SendInitialMessage(**message);
}

void WatchStream::SendInitialMessage(std::string_view message) {
  std::string own;
  AppendProtobufEvent("ADDED", initial_messages_->envelope_head(), message,
                      socket_ ? own : unsent_);
  Send(std::move(own));
}

void WatchStream::PumpEvents() {
  if (finished_) return;
  watch::Batch batch = subscription_->Next(kBatchBytes);
  if (call_->resource().converter == nullptr || batch.events.empty()) return SendBatch(batch);
  ConvertAndSend(std::move(batch));
}

// Selectors see the objects as the webhook returns them.
void WatchStream::ConvertAndSend(watch::Batch batch) {
  Pairs pairs;
  for (const watch::Delivered& delivered : batch.events) {
    pairs.push_back(delivered.event->kv);
    pairs.push_back(delivered.prev_kv);
  }
  waiting_ = true;
  ConvertPairs(
      call_, std::move(pairs),
      [self = shared_from_this(), batch = std::move(batch)](Result<Pairs> converted) mutable {
        self->waiting_ = false;
        if (self->finished_) return;
        if (!converted.ok()) return self->SendError(converted.error());
        auto pair = converted->begin();
        for (watch::Delivered& delivered : batch.events) {
          kv::Event event = *delivered.event;
          event.kv = *pair++;
          delivered.event = std::make_shared<const kv::Event>(std::move(event));
          delivered.prev_kv = *pair++;
        }
        const Matcher& matcher = self->reader_.matcher();
        if (!matcher.matches_all()) NarrowToSelection(matcher, batch);
        self->SendBatch(batch);
        self->Flush();
        self->PostPump();  // what came meanwhile woke nobody
      });
}

void WatchStream::SendBatch(const watch::Batch& batch) {
  if (!batch.events.empty()) {
    FaceContext& face = call_->face;
    face.metrics->RecordWatchEvents(call_->resource(), batch.events.size());
    face.watch_batching.RecordEvents(batch.events.size(), connection_,
                                     face.options.monotonic_now());
  }
  for (const watch::Delivered& delivered : batch.events) {
    mid_revision_ = delivered.event->revision.main == last_revision_;  // in case this one fails
    SendEvent(delivered);
    if (finished_) return;
    mid_revision_ = batch.partial;
  }
  if (batch.compacted) return SendExpired(batch.compact_revision);
  // A new watch from the same revision would meet the same record, but a list gets past it.
  if (absl::IsDataLoss(batch.error))
    return SendError(
        Expired(StrCat("the history after resource version ", last_revision_, " is unreadable")));
  if (!batch.error.ok()) return SendError(FromMember(batch.error, false));
  mid_revision_ = mid_revision_ && batch.partial;
  if (batch.more) return PostPump();
  if (outdated_) Finish();
}

void WatchStream::SendEvent(const watch::Delivered& delivered) {
  const kv::Event& event = *delivered.event;
  const int64_t revision = event.revision.main;
  last_revision_ = std::max(last_revision_, revision);
  kv::KeyValueView pair;
  if (event.type == kv::EventType::kPut) {
    if (!kv::ParseKeyValue(*event.kv, pair)) return;
    if (IsSealed(pair.value)) return SendError(SealedError(pair, true));
    return SendObject(event, event.create_revision == revision ? "ADDED" : "MODIFIED", pair);
  }
  if (delivered.prev_kv != nullptr && kv::ParseKeyValue(*delivered.prev_kv, pair) &&
      !IsSealed(pair.value)) {
    pair.mod_revision = revision;
    return SendObject(event, "DELETED", pair);
  }
  // The last state is compacted away, so the client has to list again.
  SendExpired(revision);
}

void WatchStream::SendProgress() {
  // Events that wait for a conversion webhook have left the subscription but are not sent yet.
  if (subscription_ == nullptr || waiting_ || full()) return;
  const int64_t revision = subscription_->synced_revision();
  if (revision <= last_revision_) return;
  last_revision_ = revision;
  SendBookmark(revision, /*ends_initial=*/false);
  Flush();
}

void WatchStream::SendBookmark(int64_t revision, bool ends_initial) {
  const Resource& resource = call_->resource();
  Json metadata = {{"resourceVersion", StrCat(revision)}};
  if (ends_initial)
    metadata["annotations"] = {
        {"k8s.io/initial-events-end", "true"},
        {"kubernetes.io/initial-events-list-blueprint", ListBlueprint(*call_)}};
  Json object = {{"kind", resource.kind},
                 {"apiVersion", resource.group_version()},
                 {"metadata", std::move(metadata)}};
  ResponseForm form = call_->form;
  form.include_object = IncludeObject::kMetadata;  // a table's row has nothing else to say
  const bool first = std::exchange(first_frame_, false);
  Send(EventFrame(form.encoding, "BOOKMARK",
                  Dump(RenderEventObject(resource, form, std::move(object), first, call_->now()))));
}

void WatchStream::SendError(const StatusError& error) {
  const StatusError sent = std::exchange(mid_revision_, false) ? Expired(error.message) : error;
  Send(EventFrame(call_->form.encoding, "ERROR", Dump(sent.ToJson())));
  Finish();
}

void WatchStream::SendExpired(int64_t compact_revision) {
  SendError(
      Expired(StrCat("too old resource version: ", last_revision_, " (", compact_revision, ")")));
}

std::string WatchStream::MakeFrame(std::string_view type, const kv::KeyValueView& pair,
                                   bool first) const {
  std::string object;
  object.reserve(pair.value.size() + 128);
  const ObjectText text(call_->resource(), call_->form, call_->now());
  if (!text.AppendAlone(pair, first, object).ok()) return {};
  return EventFrame(call_->form.encoding, type, std::move(object));
}

void WatchStream::SendUnshared(std::string_view type, const kv::KeyValueView& pair, bool first) {
  std::string frame = MakeFrame(type, pair, first);
  if (frame.empty()) return SendError(UndecodableError(pair));
  Send(std::move(frame));
}

void WatchStream::SendObject(const kv::Event& event, std::string_view type,
                             const kv::KeyValueView& pair) {
  const bool first = std::exchange(first_frame_, false);
  const bool apart = first && call_->form.transform == Transform::kTable;
  if (apart) return SendUnshared(type, pair, first);
  const std::shared_ptr<SharedEvent> shared =
      call_->face.events.Find(event.revision, pair.value.size());
  const std::shared_ptr<const std::string> frame =
      shared->frames.Get(StrCat(form_name_, type), [&] {
        if (call_->form.encoding != Encoding::kProtobuf || event.type != kv::EventType::kPut)
          return MakeFrame(type, pair, false);
        ObjectMessages messages(call_->resource(), call_->form, call_->face.messages);
        const Result<kv::EncodedKeyValue> message = messages.Of(pair, event.previous.main);
        std::string made;
        if (message.ok()) AppendProtobufEvent(type, messages.envelope_head(), **message, made);
        return made;
      });
  if (frame->empty()) return SendError(UndecodableError(pair));
  if (socket_) return Send(*frame);
  unsent_ += *frame;
}

void WatchStream::Send(std::string frame) {
  if (!socket_) {
    unsent_ += frame;
  } else if (!frame.empty()) {
    call_->reply.exchange->Write(std::move(frame));
  }
}

void WatchStream::Flush() {
  if (unsent_.empty()) return;
  if (!call_->reply.exchange->Write(std::exchange(unsent_, std::string()))) finished_ = true;
}

void WatchStream::Finish() {
  if (finished_) return;
  if (mid_revision_)
    return SendError(Expired(StrCat("the watch ended within resource version ", last_revision_)));
  finished_ = true;
  subscription_.reset();
  Flush();
  call_->reply.exchange->Finish();
}

// A recent revision spares the next member a search of the history. The bookmark is sent even if
// it tells nothing new: client-go relists after a watch that ends within a second without an event.
void WatchStream::FinishWithBookmark() {
  Pump();
  // Without a subscription, the initial state is incomplete.
  if (options_.bookmarks && subscription_ != nullptr && !finished_ && !mid_revision_) {
    if (!waiting_) last_revision_ = std::max(last_revision_, subscription_->synced_revision());
    SendBookmark(last_revision_, /*ends_initial=*/false);
  }
  Finish();
}

void HandleWatch(CallPtr call) {
  Result<WatchOptions> options = ParseWatchOptions(call->resource(), call->info.query);
  if (!options.ok()) return call->reply.SendError(options.error());
  const std::optional<int64_t> least = options->resource_version;
  const bool from_there = !options->initial_state && least.value_or(0) > 0;
  auto stream = std::make_shared<WatchStream>(call, *std::move(options));
  if (from_there) return stream->Start(std::nullopt);
  const StoreView local = call->face.store.view();
  if (least && *least <= local.revision()) return stream->Start(local);
  AwaitView(call, [call, stream](const absl::StatusOr<StoreView>& view) {
    view.ok() ? stream->Start(*view) : call->Fail(FromMember(view.status(), false));
  });
}

}  // namespace pintle::server::kube
