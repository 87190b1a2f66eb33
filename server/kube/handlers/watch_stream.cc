#include "server/kube/handlers/watch_stream.h"

#include <algorithm>
#include <utility>

#include "absl/hash/hash.h"
#include "absl/strings/escaping.h"
#include "base/byte_codec.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"
#include "server/kube/handlers/await.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/random.h"
#include "server/kube/metrics/api_metrics.h"
#include "server/kube/request/websocket.h"
#include "server/kube/response/event_frame.h"
#include "server/kube/response/list_body.h"
#include "server/kube/response/table.h"
#include "server/kube/selection/selected_watch.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

namespace {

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
std::string ListBlueprint(FaceContext& face, const Resource& resource, ResponseForm form) {
  form.pretty = false;
  ObjectItems items(face.store, resource, form, face.options.now());
  const std::unique_ptr<ListBody> list = ListBody::Create(items);
  list->Begin(0);
  list->End(Json::object());
  return absl::Base64Escape(list->TakeAll() + (form.encoding == Encoding::kJson ? "\n" : ""));
}

absl::Duration TimeoutOfWatch(const FaceContext& face, const WatchOptions& options) {
  if (options.timeout_seconds > 0) return absl::Seconds(options.timeout_seconds);
  // Spread out, so that the watches of a restarted server do not all end together.
  const absl::Duration least = face.options.default_watch_timeout;
  return least + absl::Milliseconds(RandomBelow(absl::ToInt64Milliseconds(least) + 1));
}

// Its default user agent is "PROGRAM/VERSION (OS/ARCH) kubernetes/COMMIT".
bool IsClientGo(const Call& call) {
  return call.form.encoding == Encoding::kProtobuf ||
         Contains(call.request.headers.Get("user-agent"), ") kubernetes/");
}

// Every kind has its metadata in field 1, and that its resourceVersion in field 6.
void AppendProtobufBookmark(const Resource& resource, int64_t revision, std::string& out) {
  std::string metadata, message;
  base::AppendMessageField(metadata, 6, StrCat(revision));
  base::AppendMessageField(message, 1, metadata);
  AppendProtobufEventStart("BOOKMARK",
                           ProtobufEnvelopeHead(resource.group_version(), resource.kind),
                           message.size(), out);
  StrAppend(&out, message, kProtobufEnvelopeEnd);
}

}  // namespace

WatchStream::WatchStream(const CallPtr& call)
    : face_(call->face),
      kept_resource_(call->registry->Share(call->resource())),
      resource_(call->resource()),
      form_(call->form),
      exchange_(call->reply.exchange),
      executor_(call->executor()),
      ticket_(call->ticket),
      presence_(face_.upstream_controllers.NoteWatch(call->request)),
      converting_(resource_.converter == nullptr ? nullptr : call),
      connection_(absl::HashOf(call->request.peer)) {}

bool WatchStream::Open(const Call& call) {
  if (!net::OffersWebSocket(call.request)) {
    const std::string_view stream = form_.encoding == Encoding::kProtobuf ? ";stream=watch" : "";
    exchange_->Start(200, call.reply.MakeHeaders(StrCat(ContentTypeOf(form_.encoding), stream)));
    return true;
  }
  net::Headers headers;
  if (const std::string_view protocol = SubprotocolOf(call.request); !protocol.empty())
    headers.Add("sec-websocket-protocol", std::string(protocol));
  socket_ = exchange_->Upgrade(std::move(headers), [](const std::string& /*ignored*/) {});
  if (!socket_) call.reply.SendError(BadRequest("the WebSocket's handshake is not complete"));
  return socket_;
}

void WatchStream::Start(const CallPtr& call, WatchOptions options,
                        const std::optional<StoreView>& view) {
  if (!Open(*call)) return;
  // Or each watch would keep all CRDs as they were when it began.
  call->watched_resource = kept_resource_;
  call->registry.reset();
  wants_bookmarks_ = options.bookmarks;
  // Keeps this alive until the client is gone or the answer is finished.
  exchange_->OnClose([self = shared_from_this()] {
    self->finished_ = true;
    self->subscription_.reset();
    self->definition_changes_.reset();
    self->batch_timer_.reset();
    self->Leave();
  });
  exchange_->OnDrain([weak = weak_from_this()] {
    if (auto self = weak.lock()) self->Pump();
  });
  // Clients resume after a closed connection, even from the middle of a revision.
  exchange_->OnShutdown([weak = weak_from_this()] {
    if (auto self = weak.lock()) self->FinishWithBookmark();
  });
  Join(face_.watch_groups.Of(executor_.loop(), connection_), TimeoutOfWatch(face_, options));
  if (const auto& crd = resource_.crd) definition_changes_ = SubscribeTo({.range = {crd->key, ""}});
  Begin(call, std::move(options), view);
  // client-go relists after a watch that ends within a second without an event, as it does if this
  // member fails. The bookmark leaves in one write with the headers. In a table, it would take the
  // column definitions from the first event, and RetryWatcher does not pass bookmarks on.
  if (first_frame_ && IsClientGo(*call) && form_.transform != Transform::kTable) SendLastRevision();
}

void WatchStream::Begin(const CallPtr& call, WatchOptions options,
                        const std::optional<StoreView>& view) {
  kv::KeyRange range = TakeRange(call->info, options.selection);
  if (!options.selection.empty())
    matcher_ = std::make_unique<const Matcher>(face_.store, resource_, options.selection);
  const int64_t asked = options.resource_version.value_or(0);
  if (!view || !options.initial_state) {
    Subscribe(std::move(range), (view ? view->revision() : asked) + 1);
  } else if (asked > view->revision()) {
    return SendError(TooLargeResourceVersion(asked, view->revision()));
  } else {
    initial_.reset(new Initial{PageReader(call, options.selection), NewItems(), std::move(range),
                               view->revision()});
  }
  Pump();
}

void WatchStream::OnTimeout() {
  executor_.Invoke([self = shared_from_this()] {
    self->Pump();
    self->SendProgress();
    self->Finish();
  });
}

void WatchStream::OnBookmarkDue() {
  executor_.Invoke([self = shared_from_this()] { self->SendProgress(); });
}

void WatchStream::OnLeaderLost() {
  if (finished_) return;
  executor_.Invoke([self = shared_from_this()] {
    self->SendError(FromMember(absl::UnavailableError("etcdserver: no leader"), false));
  });
}

void WatchStream::Subscribe(kv::KeyRange range, int64_t from_revision) {
  last_revision_ = from_revision - 1;
  if (matcher_ != nullptr) {
    subscription_ = SubscribeToSelection(face_.store, *face_.indexes, executor_, *matcher_,
                                         std::move(range), from_revision, Waker());
    return;
  }
  // A DELETED event carries the last state.
  subscription_ = SubscribeTo({.range = std::move(range),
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
  const bool is_readable = face_.store.view().revision() >= definition_revision_;
  if (!is_readable) return PostPump();
  if (std::exchange(checked_revision_, definition_revision_) == definition_revision_) return;
  const RegistryPtr registry = face_.kinds.registry();
  const Resource* current = registry->Find(resource_.group, resource_.version, resource_.plural);
  outdated_ = current == nullptr || current->crd == nullptr ||
              current->crd->identity != resource_.crd->identity;
}

std::unique_ptr<watch::Subscription> WatchStream::SubscribeTo(watch::SubscribeOptions options) {
  return face_.store.Watch(std::move(options), Waker(), OnPendingKey::kWait);
}

// No wake follows a subscription's destructor.
std::function<void()> WatchStream::Waker() {
  return [this] {
    executor_.Post([weak = weak_from_this()] {
      if (auto self = weak.lock()) self->Wake();
    });
  };
}

void WatchStream::Wake() {
  if (finished_ || batch_timer_ != nullptr) return;
  const absl::Duration delay = face_.watch_batching.DelayAt(face_.options.monotonic_now());
  if (delay == absl::ZeroDuration()) return Pump();
  batch_timer_ = executor_.After(delay, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->batch_timer_.reset();
    self->Pump();
  });
}

void WatchStream::PostPump() {
  if (std::exchange(pump_posted_, true)) return;
  auto pump = [weak = weak_from_this()] {
    auto self = weak.lock();
    if (self == nullptr) return;
    self->pump_posted_ = false;
    self->Pump();
  };
  ticket_->is_heavy() ? ticket_->QueueLast(executor_, std::move(pump))
                      : executor_.Post(std::move(pump));
}

void WatchStream::Pump() {
  if (finished_ || waiting_ || full()) return;  // when full, OnDrain calls again
  CheckDefinition();
  if (initial_ != nullptr) return PumpInitial();
  PumpEvents();
  Flush();
}

void WatchStream::PumpInitial() {
  waiting_ = true;
  Initial& initial = *initial_;
  initial.reader.Read(
      {initial.rest, initial.revision, initial.slice, INT64_MAX, initial.items.Finder()},
      [self = shared_from_this(), kept = initial_](const Result<SelectedPage>& page) {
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
  for (const PageEntry& entry : page.entries) bytes += entry.bytes();
  for (; sent < page.entries.size() && !HasEnough(); ++sent) {
    SendItem(initial_->items, "ADDED", nullptr, initial_->items.Of(page.entries[sent]));
    if (finished_) return;
  }
  if (sent > 0) initial_->rest.key = kv::KeyAfter(page.entries[sent - 1].key());
  face_.metrics->RecordWatchEvents(resource_, sent);
  // What a turn cannot send would be read twice.
  const int64_t fitting =
      bytes == 0 ? kMostInSlice : kMaxUnsentBytes * 3 / 4 * page.entries.size() / bytes;
  initial_->slice = std::clamp<int64_t>(fitting, 1, std::min(initial_->slice * 2, kMostInSlice));
  if (sent < page.entries.size()) return;
  if (page.next_key) {
    initial_->rest.key = *page.next_key;
    return;
  }
  const std::shared_ptr<Initial> sent_state = std::move(initial_);
  if (wants_bookmarks_) SendBookmark(sent_state->revision, /*ends_initial=*/true);
  Subscribe(sent_state->range, sent_state->revision + 1);
}

void WatchStream::PumpEvents() {
  if (finished_) return;
  ObjectItems items = NewItems();  // before the events are decrypted
  watch::Batch batch = subscription_->Next(kBatchBytes);
  if (converting_ == nullptr || batch.events.empty()) return SendBatch(items, batch);
  ConvertAndSend(std::move(items), std::move(batch));
}

// Selectors see the objects as the webhook returns them.
void WatchStream::ConvertAndSend(ObjectItems items, watch::Batch batch) {
  Pairs pairs;
  for (const watch::Delivered& delivered : batch.events) {
    pairs.push_back(delivered.event->kv);
    pairs.push_back(delivered.prev_kv);
  }
  waiting_ = true;
  ConvertPairs(converting_, std::move(pairs),
               [self = shared_from_this(), items = std::move(items),
                batch = std::move(batch)](Result<Pairs> converted) mutable {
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
                 if (self->matcher_ != nullptr) NarrowToSelection(*self->matcher_, batch);
                 self->SendBatch(items, batch);
                 self->Flush();
                 self->PostPump();  // what came meanwhile woke nobody
               });
}

void WatchStream::SendBatch(ObjectItems& items, const watch::Batch& batch) {
  if (!batch.events.empty()) {
    face_.metrics->RecordWatchEvents(resource_, batch.events.size());
    face_.watch_batching.RecordEvents(batch.events.size(), connection_,
                                      face_.options.monotonic_now());
  }
  for (const watch::Delivered& delivered : batch.events) {
    mid_revision_ = delivered.event->revision.main == last_revision_;  // in case this one fails
    SendEvent(items, delivered);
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

void WatchStream::SendEvent(ObjectItems& items, const watch::Delivered& delivered) {
  const kv::Event& event = *delivered.event;
  const int64_t revision = event.revision.main;
  last_revision_ = std::max(last_revision_, revision);
  kv::KeyValueView pair;
  if (event.type == kv::EventType::kPut) {
    if (!kv::ParseKeyValue(*event.kv, pair)) return;
    if (IsSealed(pair.value)) return SendError(SealedError(pair, true));
    return SendItem(items, event.create_revision == revision ? "ADDED" : "MODIFIED", event.kv,
                    items.OfWritten(pair, event.previous.main));
  }
  if (delivered.prev_kv != nullptr && kv::ParseKeyValue(*delivered.prev_kv, pair) &&
      !IsSealed(pair.value))
    return SendItem(items, "DELETED", delivered.prev_kv, items.OfDeleted(pair, revision));
  // The last state is compacted away, so the client has to list again.
  SendExpired(revision);
}

void WatchStream::SendProgress() {
  if (!wants_bookmarks_ || finished_) return;
  // Events that wait for a conversion webhook have left the subscription but are not sent yet.
  if (subscription_ == nullptr || waiting_ || full()) return;
  const int64_t revision = subscription_->synced_revision();
  if (revision <= last_revision_) return;
  last_revision_ = revision;
  SendBookmark(revision, /*ends_initial=*/false);
  Flush();
}

void WatchStream::SendBookmark(int64_t revision, bool ends_initial) {
  const bool first = std::exchange(first_frame_, false);
  // What kubelets get is not worth a document.
  if (form_.encoding == Encoding::kProtobuf && form_.transform == Transform::kNone && !ends_initial)
    return AppendProtobufBookmark(resource_, revision, unsent_);
  Json metadata = {{"resourceVersion", StrCat(revision)}};
  if (ends_initial)
    metadata["annotations"] = {
        {"k8s.io/initial-events-end", "true"},
        {"kubernetes.io/initial-events-list-blueprint", ListBlueprint(face_, resource_, form_)}};
  Json object = {{"kind", resource_.kind},
                 {"apiVersion", resource_.group_version()},
                 {"metadata", std::move(metadata)}};
  ResponseForm form = form_;
  form.include_object = IncludeObject::kMetadata;  // a table's row has nothing else to say
  Send(EventFrame(
      form.encoding, "BOOKMARK",
      Dump(RenderEventObject(resource_, form, std::move(object), first, face_.options.now()))));
}

// A bookmark, even if it tells nothing new.
void WatchStream::SendLastRevision() {
  // Without a subscription, the initial state is incomplete.
  if (!wants_bookmarks_ || subscription_ == nullptr || finished_ || mid_revision_) return;
  if (!waiting_) last_revision_ = std::max(last_revision_, subscription_->synced_revision());
  SendBookmark(last_revision_, /*ends_initial=*/false);
  Flush();
}

void WatchStream::SendError(const StatusError& error) {
  const StatusError sent = std::exchange(mid_revision_, false) ? Expired(error.message) : error;
  Send(EventFrame(form_.encoding, "ERROR", Dump(sent.ToJson())));
  Finish();
}

void WatchStream::SendExpired(int64_t compact_revision) {
  SendError(
      Expired(StrCat("too old resource version: ", last_revision_, " (", compact_revision, ")")));
}

void WatchStream::SendItem(ObjectItems& items, std::string_view type,
                           const kv::EncodedKeyValue& pair, const Result<ObjectItems::Item>& item) {
  constexpr size_t kSharedBytes = 16 << 10, kFrameBytes = 256;
  if (!item.ok()) return SendError(item.error());
  const bool is_shared = !socket_ && item->bytes.size() >= kSharedBytes;
  std::string message;
  std::string& out = socket_ ? message : unsent_;
  out.reserve(out.size() + kFrameBytes + (is_shared ? 0 : item->bytes.size()));
  const auto [rest, end] =
      items.AppendEventStart(type, *item, std::exchange(first_frame_, false), out);
  if (!is_shared) {
    out.append(rest).append(end);
    return Send(std::move(message));
  }
  net::ByteQueue pieces;
  pieces.Append(std::exchange(unsent_, {}), item->owner == nullptr ? pair : item->owner, rest);
  pieces.Append(std::string(end));
  if (!exchange_->WritePieces(std::move(pieces))) finished_ = true;
}

void WatchStream::Send(std::string frame) {
  if (!socket_) {
    unsent_ += frame;
  } else if (!frame.empty()) {
    exchange_->Write(std::move(frame));
  }
}

void WatchStream::Flush() {
  if (unsent_.empty()) return;
  if (!exchange_->Write(std::exchange(unsent_, std::string()))) finished_ = true;
}

void WatchStream::Finish() {
  if (finished_) return;
  if (mid_revision_)
    return SendError(Expired(StrCat("the watch ended within resource version ", last_revision_)));
  finished_ = true;
  subscription_.reset();
  Flush();
  exchange_->Finish();
}

// A recent revision spares the next member a search of the history.
void WatchStream::FinishWithBookmark() {
  Pump();
  SendLastRevision();
  Finish();
}

void HandleWatch(CallPtr call) {
  Result<WatchOptions> options = ParseWatchOptions(call->resource(), call->info.query);
  if (!options.ok()) return call->reply.SendError(options.error());
  const std::optional<int64_t> least = options->resource_version;
  const bool from_there = !options->initial_state && least.value_or(0) > 0;
  auto start = [call, options = *std::move(options)](const std::optional<StoreView>& view) mutable {
    std::make_shared<WatchStream>(call)->Start(call, std::move(options), view);
  };
  if (from_there) return start(std::nullopt);
  const StoreView local = call->face.store.view();
  if (least && *least <= local.revision()) return start(local);
  AwaitView(call, [call, start = std::move(start)](const absl::StatusOr<StoreView>& view) mutable {
    view.ok() ? start(*view) : call->Fail(FromMember(view.status(), false));
  });
}

}  // namespace pintle::server::kube
