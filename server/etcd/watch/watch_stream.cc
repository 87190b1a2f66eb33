#include "server/etcd/watch/watch_stream.h"

#include <algorithm>
#include <random>
#include <string>
#include <utility>

#include "base/monotonic_clock.h"
#include "base/prefetch.h"
#include "kv/errors.h"
#include "server/etcd/auth/auth_caller.h"
#include "server/etcd/call_observer.h"
#include "server/replica/early_bookmarks.h"
#include "server/replica/errors.h"

namespace pintle::server::etcd {
namespace {

// Bytes of events taken from a subscription at a time.
constexpr size_t kBatchBytes = size_t{128} << 10;
static_assert(kBatchBytes > watch::kStrictBatchBytes);
// Per I/O thread. What a worker reads is charged only once it is sent, so further reads are strict.
constexpr int kMaxUnchargedReads = 8;
// Messages for several watches that are handed to the connection together.
constexpr size_t kPieceBytes = size_t{16} << 10;
// Batches sent before the thread's other connections get their turn.
constexpr int kBatchesPerTurn = 64;
constexpr absl::Duration kMinProgressInterval = absl::Milliseconds(100);
// Long enough for two rounds of repair, and it slows down a client that watches again at once.
constexpr absl::Duration kRereadInterval = absl::Milliseconds(500);
constexpr int kMaxRereads = 20;
constexpr size_t kWatchBytes = 64;
constexpr size_t kWatchStreamBytes = 4096;

// The stream and the hub each keep the range twice.
size_t FeedBytesOf(const kv::KeyRange& range) {
  constexpr size_t kFixedBytes = 768, kCopies = 4;
  return kFixedBytes + kCopies * (range.key.size() + range.end.size());
}

// Up to a tenth of the interval, so that the streams of many clients do not all speak at once.
absl::Duration Jitter(absl::Duration interval) {
  thread_local std::minstd_rand generator(std::random_device{}());
  return interval * std::uniform_real_distribution<double>(0, 0.1)(generator);
}

kv::KeyRange RangeOf(const etcdserverpb::WatchCreateRequest& request) {
  // An empty key stands for the first one.
  return {request.key().empty() ? std::string(1, '\0') : request.key(), request.range_end()};
}

watch::SubscribeOptions OptionsOf(const etcdserverpb::WatchCreateRequest& request) {
  watch::SubscribeOptions options{.range = RangeOf(request),
                                  .start_revision = request.start_revision(),
                                  .prev_kv = request.prev_kv(),
                                  .large_revisions = watch::LargeRevisions::kAsReader,
                                  .reads_previous = false};
  for (const int filter : request.filters()) {
    if (filter == etcdserverpb::WatchCreateRequest::NOPUT) options.want_puts = false;
    if (filter == etcdserverpb::WatchCreateRequest::NODELETE) options.want_deletes = false;
  }
  return options;
}

}  // namespace

WatchStream::WatchStream(ServicePtr service, std::shared_ptr<net::GrpcCall> call)
    : service_(std::move(service)), call_(std::move(call)) {}

void WatchStream::Begin() {
  call_->OnClose([self = shared_from_this()] { self->Close(); });
  if (absl::Status refused = CheckStream(*service_, *call_); !refused.ok()) {
    call_->Finish(refused);
    return;
  }
  call_->OnDrain([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->Pump();
  });
  wake_box_ = std::make_shared<WakeBox>(call_->executor(),
                                        [weak = weak_from_this()](const std::vector<int64_t>& ids) {
                                          if (const auto self = weak.lock()) self->Woken(ids);
                                        });
  leader_watch_ = LeaderWatch::For(service_, call_);
  counted_ = true;
  ++service_->counters->watch_streams;
}

void WatchStream::Close() {
  if (std::exchange(counted_, false)) --service_->counters->watch_streams;
  watches_.clear();
  CountWatches();
  PrefetchFeeds();
  feeds_.clear();
  shared_.clear();
  ready_.clear();
  behind_.clear();
  large_.reset();
  wake_box_.reset();
  progress_timer_.reset();
  leader_watch_.reset();
  call_.reset();
}

void WatchStream::CountWatches() {
  const auto count = static_cast<int64_t>(watches_.size());
  if (client_ != nullptr) client_->AddWatches(count - std::exchange(counted_watches_, count));
  memory_.Set(watches_.empty() ? 0 : kWatchStreamBytes + watches_.size() * kWatchBytes);
}

void WatchStream::Receive(std::string_view bytes) {
  if (call_ == nullptr) return;
  etcdserverpb::WatchRequest request;
  if (!proto::Parse(bytes, request)) {
    call_->Finish(ErrNotAMessage());
    return;
  }
  if (!std::exchange(token_waited_for_, true) && service_->member.auth_enabled() &&
      TokenIsAhead(*service_, *call_)) {
    return WaitForToken(std::move(request));
  }
  Take(request);
}

// The requests of a stream are answered in order: those behind wait, too.
void WatchStream::WaitForToken(etcdserverpb::WatchRequest request) {
  call_->PauseRequests();
  service_->member.LinearizableRead(
      [self = shared_from_this(), call = call_, request = std::move(request)](const auto&) {
        OnCallThread(call, [self, call, request] {
          if (self->call_ != nullptr) self->Take(request);
          call->ResumeRequests();
        });
      });
}

void WatchStream::Take(const etcdserverpb::WatchRequest& request) {
  switch (request.request_union_case()) {
    case etcdserverpb::WatchRequest::kCreateRequest:
      Create(request.create_request());
      break;
    case etcdserverpb::WatchRequest::kCancelRequest:
      Cancel(request.cancel_request().watch_id());
      if (progress_asked_) Pump();  // that watch may have held it back
      break;
    case etcdserverpb::WatchRequest::kProgressRequest:
      // A stream without watches gets no answer, as in etcd.
      progress_asked_ = !watches_.empty();
      Pump();
      break;
    case etcdserverpb::WatchRequest::REQUEST_UNION_NOT_SET:
      break;
  }
}

absl::Status WatchStream::CheckCaller(const kv::KeyRange& range) const {
  if (!service_->member.auth_enabled()) return absl::OkStatus();
  const auto view = service_->member.view();
  const auto caller = CallerOf(*service_, *call_, view->auth().revision());
  return caller.ok() ? view->auth().CheckRead(*caller, range) : caller.status();
}

std::string WatchStream::Denial(const etcdserverpb::WatchCreateRequest& request,
                                const kv::KeyRange& range) const {
  // Before it is asked who wants it, as in etcd.
  if (request.start_revision() < 0) return std::string(kv::ErrCompacted().message());
  const absl::Status refused = CheckCaller(range);
  return refused.ok() ? std::string() : GoErrorText(refused);
}

std::string_view WatchStream::Refusal(const etcdserverpb::WatchCreateRequest& request,
                                      const kv::KeyRange& range) const {
  if (!range.single() && !range.to_the_end() && range.end <= range.key) return kReasonEmptyRange;
  if (!std::ranges::all_of(request.filters(), etcdserverpb::WatchCreateRequest::FilterType_IsValid))
    return kReasonUnknownFilter;
  if (request.watch_id() != 0 && watches_.contains(request.watch_id())) {
    return kReasonDuplicateWatchId;
  }
  if (watches_.size() >= kMaxWatches) return kReasonTooManyWatches;
  return HasMemoryFor(range) ? std::string_view() : kReasonNoWatchMemory;
}

// A stream's first watches may exceed the client's share: without authentication, the programs of a
// host are one client, and kube-apiserver has a stream for each watch. Since a client can open any
// number of streams, they leave an eighth of all watch memory to other clients.
bool WatchStream::HasMemoryFor(const kv::KeyRange& range) const {
  constexpr size_t kFewWatches = 4, kSmallFeedBytes = 2048;
  const size_t bytes = FeedBytesOf(range);
  if (memory_.budget().Fits(bytes)) return true;
  if (watches_.size() >= kFewWatches || bytes > kSmallFeedBytes) return false;
  const net::Budget& total = memory_.account()->parent->work;
  return !memory_.budget().over_share() || total.Fits(static_cast<size_t>(total.limit()) / 8);
}

int64_t WatchStream::PickId() {
  while (watches_.contains(next_id_)) ++next_id_;
  return next_id_++;
}

void WatchStream::Create(const etcdserverpb::WatchCreateRequest& request) {
  if (!service_->member.Serves(replica::Access::kKeys)) {
    call_->Finish(replica::ErrNotServed(service_->member.state(), replica::Access::kKeys));
    return;
  }
  watch::SubscribeOptions options = OptionsOf(request);
  const std::string denial = Denial(request, options.range);
  if (denial.empty() && client_ == nullptr) {
    client_ = ClientOf(*service_, *call_);
    memory_.MoveTo(service_->watch_memory->AccountOf(client_));
  }
  call_->trace().SetKey(options.range.key, !options.range.single());
  const std::string_view reason =
      denial.empty() ? Refusal(request, options.range) : std::string_view(denial);
  if (!reason.empty()) {
    SendControl(StoreRevision(),
                {.watch_id = kNoWatch, .created = true, .canceled = true, .cancel_reason = reason});
    return;
  }
  const int64_t id = request.watch_id() != 0 ? request.watch_id() : PickId();
  const int64_t feed_id = next_feed_++;
  watches_[id] = {.feed = feed_id, .progress_notify = request.progress_notify()};
  CountWatches();
  Feed& feed = feeds_[feed_id];
  feed.wanted = {.key = std::string(options.range.key),
                 .range_end = std::string(options.range.end),
                 .puts = options.want_puts,
                 .deletes = options.want_deletes,
                 .prev_kv = options.prev_kv,
                 .fragment = request.fragment()};
  feed.memory.MoveTo(memory_.account());
  feed.memory.Set(FeedBytesOf(options.range));
  feed.watches.insert(id);
  int64_t revision = 0;
  feed.subscription = service_->member.hub().Subscribe(
      std::move(options), [box = wake_box_, feed_id] { box->Wake(feed_id); }, revision);
  feed.started_after = request.start_revision() > 0 ? request.start_revision() - 1 : revision;
  SendControl(revision, {.watch_id = id, .created = true});
  if (request.progress_notify() && progress_timer_ == nullptr) ArmProgressTimer();
  ShareIfSynced(feed_id);
}

// A synced revision is an exact position: everything wanted up to it has been sent, and nothing
// after it. Equal feeds at the same position have the same future, whatever is published meanwhile.
void WatchStream::ShareIfSynced(int64_t feed_id) {
  Feed& feed = feeds_.at(feed_id);
  const auto [known, is_first] = shared_.try_emplace(feed.wanted, feed_id);
  if (is_first || known->second == feed_id) return;
  Feed& other = feeds_.at(known->second);
  const int64_t position = SyncedRevision(feed);
  if (position < 0 || position != SyncedRevision(other)) return;
  for (const int64_t id : feed.watches) watches_.at(id).feed = known->second;
  other.watches.merge(feed.watches);
  other.started_after = std::max(other.started_after, feed.started_after);
  feeds_.erase(feed_id);
  other.subscription->StandFor(static_cast<int64_t>(other.watches.size()));
}

void WatchStream::Cancel(int64_t watch_id) {
  const auto watch = watches_.find(watch_id);
  if (watch == watches_.end()) return;
  const auto feed = feeds_.find(watch->second.feed);
  feed->second.watches.erase(watch_id);
  if (feed->second.watches.empty()) {
    Forget(feed);
  } else if (!feed->second.behind) {
    feed->second.subscription->StandFor(static_cast<int64_t>(feed->second.watches.size()));
  }
  watches_.erase(watch);
  CountWatches();
  SendControl(StoreRevision(), {.watch_id = watch_id, .canceled = true});
  if (watches_.empty()) progress_asked_ = false;
}

void WatchStream::Forget(Feeds::iterator feed) {
  const auto known = shared_.find(feed->second.wanted);
  if (known != shared_.end() && known->second == feed->first) shared_.erase(known);
  feeds_.erase(feed);
}

HeaderFacts WatchStream::FactsAt(int64_t revision) {
  term_floor_ = std::max(term_floor_, service_->member.hub().TermAt(revision));
  return FactsOf(service_->member, term_floor_);
}

void WatchStream::SendControl(int64_t revision, const WatchControl& control) {
  const absl::Time begun = base::MonotonicNow();
  call_->Send(
      EncodeWatchControl(FactsAt(revision > 0 ? revision : StoreRevision()), revision, control));
  service_->counters->watch_turns.controls.Observe(base::MonotonicNow() - begun);
}

void WatchStream::MarkReady(int64_t feed_id, Feed& feed) {
  if (std::exchange(feed.ready, true)) return;
  ready_.push_back(feed_id);
}

void WatchStream::Woken(const std::vector<int64_t>& feeds) {
  for (const int64_t id : feeds) {
    const auto it = feeds_.find(id);
    if (it == feeds_.end()) continue;
    it->second.woken = true;
    MarkReady(id, it->second);
  }
  Pump();
}

bool WatchStream::MaySend() {
  return call_ != nullptr && large_ == nullptr &&
         call_->WantsMore(std::max(service_->options.watch_stream_bytes, net::Room::kDrainBytes));
}

void WatchStream::PostPump() {
  if (std::exchange(pump_posted_, true)) return;
  call_->executor().Post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->pump_posted_ = false;
      self->Pump();
    }
  });
}

void WatchStream::Pump() {
  ReadForNext();  // first as well, or live feeds that fill the stream would starve the others
  for (int turn = 0; !ready_.empty() && MaySend(); ++turn) {
    if (turn == kBatchesPerTurn) return PostPump();
    const int64_t id = ready_.front();
    ready_.pop_front();
    const auto it = feeds_.find(id);
    if (it == feeds_.end()) continue;
    it->second.ready = false;
    // The feed may be gone after this.
    if (PumpOne(id, it->second)) MarkReady(id, feeds_.at(id));
  }
  if (large_ != nullptr) return ReadLarge();
  ReadForNext();
  if (progress_asked_ && MaySend()) AnswerProgress();
}

bool WatchStream::PumpOne(int64_t feed_id, Feed& feed) {
  if (feed.behind) return false;  // HasRead brings it back here
  if (!feed.sending) {
    feed.woken = false;
    if (feed.subscription->behind()) {
      feed.behind = true;
      behind_.push_back(feed_id);
      return false;
    }
    feed.sending = {Pull(*service_, *feed.subscription, feed.wanted.fragment,
                         call_->HasRoom(kBatchBytes), term_floor_)};
  }
  return Send(feed_id, feed);
}

EventMessages WatchStream::Pull(const Service& service, watch::Subscription& subscription,
                                bool fragment, bool has_room, uint64_t term_floor) {
  const absl::Time begun = base::MonotonicNow();
  const size_t fragment_bytes =
      fragment ? service.options.max_request_bytes + kMessageAllowance : 0;
  const size_t max_bytes = has_room ? kBatchBytes : watch::kStrictBatchBytes;
  watch::Batch batch = subscription.Next(max_bytes);
  const uint64_t term = std::max(term_floor, service.member.hub().TermAt(batch.revision));
  EventMessages pulled(FactsOf(service.member, term), std::move(batch), fragment_bytes);
  if (pulled.count() == 0) return pulled;
  const absl::Duration took = base::MonotonicNow() - begun;
  service.counters->watch_turns.events.Observe(took);
  service.counters->watch_turns.per_event.Observe(took / pulled.batch().events.size());
  return pulled;
}

bool WatchStream::Send(int64_t feed_id, Feed& feed) {
  auto& [messages, next_id] = *feed.sending;
  const watch::Batch& batch = messages.batch();
  if (batch.compacted || !batch.error.ok()) {
    if (RetryLater(feed_id, batch.error)) {
      feed.sending.reset();
    } else {
      End(feed_id, batch);
    }
    return false;
  }
  feed.failed_reads = 0;
  if (!batch.events.empty()) progress_floor_ = std::max(progress_floor_, batch.revision);
  auto next = feed.watches.lower_bound(next_id);
  if (batch.large != nullptr && next != feed.watches.end()) {
    BeginLarge(feed_id, batch, *next);
    return false;
  }
  while (messages.count() > 0 && next != feed.watches.end()) {
    if (!MaySend()) {
      next_id = *next;
      return true;
    }
    std::string piece;
    if (feed.watches.size() > 1)
      piece.reserve(std::min(2 * kPieceBytes, feed.watches.size() * messages.bytes()));
    size_t count = 0;
    for (; next != feed.watches.end() && piece.size() < kPieceBytes; ++next) {
      messages.AppendTo(piece, *next);
      count += messages.count();
      if (progress_timer_ != nullptr) watches_.at(*next).quiet = false;
    }
    if (!call_->SendFramed(std::move(piece), count)) return false;
  }
  const bool more = feed.woken || batch.more;
  feed.sending.reset();
  if (!more) ShareIfSynced(feed_id);
  return more;
}

bool WatchStream::RetryLater(int64_t feed_id, const absl::Status& error) {
  Feed& feed = feeds_.at(feed_id);
  const bool may_pass = absl::IsDataLoss(error) || absl::IsUnavailable(error);
  if (!may_pass || ++feed.failed_reads > kMaxRereads) return false;
  feed.retry_timer = call_->executor().After(kRereadInterval, [weak = weak_from_this(), feed_id] {
    if (const auto self = weak.lock()) self->Retry(feed_id);
  });
  return true;
}

void WatchStream::Retry(int64_t feed_id) {
  if (large_ != nullptr && large_->feed == feed_id) large_->busy = false;
  Woken({feed_id});
}

void WatchStream::BeginLarge(int64_t feed_id, const watch::Batch& batch, int64_t watch_id) {
  Feed& feed = feeds_.at(feed_id);
  feed.retry_timer.reset();
  large_ = std::make_unique<Large>();
  large_->feed = feed_id;
  large_->response = std::make_shared<LargeResponse>(FactsAt(batch.revision), batch, watch_id,
                                                     feed.wanted.fragment);
  progress_floor_ = std::max(progress_floor_, batch.large->revision());
  watches_.at(watch_id).quiet = false;
  call_->PauseRequests();
}

// Little is read ahead, because all watches of the keys get here at the same moment.
void WatchStream::ReadLarge() {
  if (large_->busy || !call_->WantsMore(net::Room::kDrainBytes)) return;
  large_->busy = true;
  size_t max_bytes = net::Room::kSmallAnswerBytes;
  net::Room::Reservation reservation;
  if (const size_t wanted = large_->response->wanted_bytes();
      wanted > max_bytes && call_->HasRoom(wanted)) {
    max_bytes = wanted;
    reservation = call_->Reserve(wanted);
  }
  const auto read = [weak = weak_from_this(), call = call_, response = large_->response, max_bytes,
                     reservation] {
    call->executor().Post([weak, reservation, piece = response->Next(max_bytes)]() mutable {
      const auto self = weak.lock();
      if (self != nullptr && self->call_ != nullptr) self->SendLarge(std::move(piece));
    });
  };
  if (!service_->catch_ups->Do(call_->executor(), read)) call_->Finish(ErrCannotCatchUp());
}

void WatchStream::SendLarge(LargeResponse::Piece piece) {
  const int64_t feed_id = large_->feed;
  if (piece.failure) {
    if (RetryLater(feed_id, piece.failure->error)) return;
    if (large_->response->mid_message()) return call_->Finish(ErrRevisionInterrupted());
    End(feed_id, *piece.failure);
  } else {
    if (!piece.bytes.empty() && !call_->SendFramed(std::move(piece.bytes), piece.messages)) return;
    Feed& feed = feeds_.at(feed_id);
    feed.failed_reads = 0;
    large_->busy = false;
    if (!piece.last) return ReadLarge();
    const auto next = feed.watches.upper_bound(large_->response->watch_id());
    if (next == feed.watches.end()) {
      feed.sending.reset();
    } else {
      feed.sending->next = *next;
    }
    MarkReady(feed_id, feed);
  }
  large_.reset();
  call_->ResumeRequests();
  PostPump();  // behind the requests that have waited
}

// One at a time, so that what waits to be sent stays bounded however many are behind.
void WatchStream::ReadForNext() {
  while (!reading_ && !behind_.empty() && MaySend()) {
    const int64_t id = behind_.front();
    behind_.pop_front();
    const auto it = feeds_.find(id);
    if (it == feeds_.end() || !it->second.behind) continue;
    reading_ = true;
    thread_local const auto permits = std::make_shared<char>();
    const bool has_room = permits.use_count() <= kMaxUnchargedReads && call_->HasRoom(kBatchBytes);
    const auto read = [service = service_, weak = weak_from_this(), call = call_, id,
                       permit = has_room ? permits : nullptr,
                       subscription = it->second.subscription,
                       fragment = it->second.wanted.fragment, term_floor = term_floor_] {
      EventMessages pulled = Pull(*service, *subscription, fragment, permit != nullptr, term_floor);
      call->executor().Post([weak, id, permit, pulled = std::move(pulled)]() mutable {
        if (const auto self = weak.lock()) self->HasRead(id, std::move(pulled));
      });
    };
    // Never read here instead: this thread may be Raft's. The client resumes its watches.
    if (!service_->catch_ups->Do(call_->executor(), read)) call_->Finish(ErrCannotCatchUp());
  }
}

void WatchStream::HasRead(int64_t feed_id, EventMessages pulled) {
  reading_ = false;
  if (const auto it = feeds_.find(feed_id); it != feeds_.end()) {  // else it was cancelled
    Feed& feed = it->second;
    feed.behind = false;
    feed.subscription->StandFor(static_cast<int64_t>(feed.watches.size()));
    feed.sending = {std::move(pulled)};
    MarkReady(feed_id, feed);
  }
  Pump();
}

// Of one that is read for it is not known, and it is behind.
int64_t WatchStream::SyncedRevision(const Feed& feed) {
  return feed.behind || feed.sending ? -1 : feed.subscription->synced_revision();
}

void WatchStream::End(int64_t feed_id, const watch::Batch& last) {
  const std::string reason(last.error.message());
  const WatchControl control{
      .canceled = true, .compact_revision = last.compact_revision, .cancel_reason = reason};
  const auto feed = feeds_.find(feed_id);
  for (const int64_t id : feed->second.watches) {
    WatchControl own = control;
    own.watch_id = id;
    // The watch has missed events, so the header has no revision, as after a compaction in etcd.
    SendControl(/*revision=*/0, own);
    watches_.erase(id);
  }
  CountWatches();
  Forget(feed);
}

// Idle feeds are rarely in the processor's cache, and a lock keeps their misses from overlapping.
void WatchStream::PrefetchFeeds() const {
  constexpr size_t kMaxPrefetchedFeeds = 1000;  // more would evict the first ones
  constexpr size_t kSubscriptionBytes = 448;
  if (feeds_.size() > kMaxPrefetchedFeeds) return;
  for (const auto& each : feeds_)
    base::Prefetch({reinterpret_cast<const char*>(&each), sizeof each});
  for (const auto& [id, feed] : feeds_)
    base::Prefetch({reinterpret_cast<const char*>(feed.subscription.get()), kSubscriptionBytes});
}

// One revision goes to all watches, and the feeds are read at different moments: the oldest of them
// may be below the start of another.
void WatchStream::AnswerProgress() {
  const absl::Time begun = base::MonotonicNow();
  int64_t revision = INT64_MAX;
  int64_t floor = progress_floor_;
  PrefetchFeeds();
  for (const auto& [id, feed] : feeds_) {
    revision = std::min(revision, SyncedRevision(feed));
    floor = std::max(floor, feed.started_after);
    if (revision < floor) return;  // retried at the next wake-up or request
  }
  progress_asked_ = false;
  if (watches_.empty()) return;
  SendProgress(kNoWatch, revision);
  service_->counters->watch_turns.progress.Observe(base::MonotonicNow() - begun);
}

void WatchStream::SendProgress(int64_t watch_id, int64_t revision) {
  progress_floor_ = revision;
  SendControl(revision, {.watch_id = watch_id});
}

void WatchStream::ArmProgressTimer() {
  const absl::Duration interval =
      std::max(service_->options.watch_progress_interval, kMinProgressInterval);
  NotifyProgressAfter(interval + Jitter(interval));
}

void WatchStream::NotifyProgressAfter(absl::Duration delay) {
  const absl::Duration step = replica::StepTowardsBookmark(delay);
  progress_timer_ = call_->executor().After(step, [weak = weak_from_this(), rest = delay - step] {
    const auto self = weak.lock();
    if (self == nullptr || self->call_ == nullptr) return;
    if (rest > absl::ZeroDuration() && !self->service_->member.compacts_early())
      return self->NotifyProgressAfter(rest);
    self->NotifyProgress();
  });
}

void WatchStream::NotifyProgress() {
  ArmProgressTimer();
  if (!MaySend()) return;  // notifications must not pile up for a client that does not read
  // A watch's last event may be minutes old when the store begins to compact early.
  const bool is_urgent = service_->member.compacts_early();
  for (auto& [id, watch] : watches_) {
    if (!watch.progress_notify) continue;
    const int64_t synced = SyncedRevision(feeds_.at(watch.feed));
    if ((std::exchange(watch.quiet, true) || is_urgent) && synced >= progress_floor_)
      SendProgress(id, synced);
  }
}

}  // namespace pintle::server::etcd
