#include "watch/subscription.h"

#include <algorithm>
#include <utility>

#include "kv/errors.h"

namespace pintle::watch {
namespace {

// Events fetched from the window in one go: bounds how long it is held.
constexpr size_t kFetch = 256;

constexpr int64_t kNothingCompacted = -1;

size_t BytesOf(const Delivered& delivered) {
  return delivered.event->kv->size() +
         (delivered.prev_kv == nullptr ? 0 : delivered.prev_kv->size());
}

}  // namespace

HubSubscription::HubSubscription(std::shared_ptr<HubCore> core, SubscribeOptions options,
                                 std::function<void()> wake)
    : core_(std::move(core)), options_(std::move(options)), inbox_(std::move(wake), core_->behind) {
  StandFor(1);
}

HubSubscription::~HubSubscription() {
  StandFor(0);
  core_->audience.With([&](Audience& audience) { audience.index.Remove(options_.range, this); });
}

int64_t HubSubscription::Begin(Audience& audience) {
  // Before the first event the window does not know where the store stands; the view does. Once
  // there were events the window is never older than the view.
  const auto view = core_->views();
  const int64_t compacted = view->compact_revision();
  const int64_t revision = core_->window.With([&](EventWindow& window) {
    if (!audience.unwatched.empty())
      window.Append(audience.unwatched, audience.offered_revision, core_->window_bytes);
    audience.unwatched.clear();
    window.StartAt(view->revision());
    return window.revision();
  });
  audience.index.Add(options_.range, this);
  start_ = options_.start_revision;
  if (start_ < 0 || (start_ > 0 && start_ < compacted)) {
    ended_ = true;
    end_status_ = kv::ErrCompacted();
    compacted_ = compacted;
    inbox_.Close();
    return revision;
  }
  if (start_ > 0 && start_ <= revision) BeginCatchUp();
  if (start_ == 0) start_ = revision + 1;
  through_ = std::min(revision, start_ - 1);
  if (start_ > revision) {
    inbox_.GoLive(start_);
  } else {
    next_ = start_;
    inbox_.FallBehind(next_);
  }
  return revision;
}

bool HubSubscription::Gather(EventWindow::Position position, const kv::Event& event) {
  if (!Wants(event)) return false;
  gathered_.push_back({position, event.revision.main});
  return gathered_.size() == 1;
}

void HubSubscription::OfferGathered() {
  inbox_.Offer(gathered_);
  gathered_.clear();
}

Batch HubSubscription::Next(size_t max_bytes) {
  if (ended_) return EndBatch();
  if (taken_.empty()) {
    if (const auto behind = inbox_.Take(taken_)) {
      through_ = std::max(through_, behind->through);
      next_ = std::max({next_, behind->resume, through_ + 1});
      return NextMissed(max_bytes);
    }
    if (taken_.empty()) return {};
  }
  return NextLive(max_bytes);
}

std::vector<EventRef> HubSubscription::Fetch(size_t max_bytes) const {
  if (options_.prev_kv) max_bytes /= 2;
  size_t bytes = 0;
  std::vector<EventRef> events;
  events.reserve(std::min(taken_.size(), kFetch));
  core_->window.With([&](const EventWindow& window) {
    for (const Inbox::Item& item : taken_) {
      const bool full = events.size() >= kFetch || bytes > max_bytes;
      if (full && item.revision != events.back()->revision.main) break;
      EventRef event = window.At(item.position);
      if (event == nullptr) break;
      bytes += event->kv->size();
      events.push_back(std::move(event));
    }
  });
  return events;
}

Batch HubSubscription::NextLive(size_t max_bytes) {
  const std::vector<EventRef> events = Fetch(max_bytes);
  if (events.empty()) {  // slower than the window is long
    next_ = taken_.front().revision;
    taken_.clear();
    inbox_.FallBehind(next_);
    return NextMissed(max_bytes);
  }
  Batch batch;
  if (absl::Status given = Deliver(events, kNothingCompacted, max_bytes, batch); !given.ok())
    return End(std::move(given));
  taken_.erase(taken_.begin(), taken_.begin() + std::ssize(batch.events));
  batch.revision = batch.events.back().event->revision.main;
  through_ = batch.revision;
  batch.more = !taken_.empty() || !inbox_.Settle();
  return batch;
}

void HubSubscription::BeginCatchUp() {
  catch_up_ = std::make_unique<CatchUp>(
      *core_, kv::ChangeFilter{options_.range, options_.want_puts, options_.want_deletes});
}

Batch HubSubscription::NextMissed(size_t max_bytes) {
  if (!behind()) {  // the caller may be on a thread that must not read history
    BeginCatchUp();
    return {.events = {}, .more = true, .error = {}};
  }
  auto missed = catch_up_->Read(next_, std::min(max_bytes, piece_bytes_));
  if (!missed.ok()) return End(missed.status());
  Batch batch;
  batch.revision = missed->revision;
  const int64_t compacted = core_->views()->compact_revision();
  if (absl::Status given = Deliver(missed->events, compacted, max_bytes, batch); !given.ok())
    return End(std::move(given));
  if (batch.events.size() < missed->events.size()) {  // previous values have filled the batch
    missed->next = missed->events[batch.events.size()]->revision.main;
    piece_bytes_ = 0;
    for (const Delivered& each : batch.events) piece_bytes_ += MemoryOf(*each.event);
  }
  if (piece_bytes_ < max_bytes) piece_bytes_ *= 2;
  // The store may be at an older position than this subscription, or than its start.
  next_ = std::max(next_, missed->next);
  through_ = std::max(through_, missed->next - 1);
  batch.more = !TryGoLive();
  if (!batch.more) catch_up_.reset();
  return batch;
}

bool HubSubscription::TryGoLive() {
  return core_->audience.With([&](const Audience&) {
    const bool caught_up =
        next_ > core_->window.With([](const EventWindow& window) { return window.revision(); });
    if (caught_up) inbox_.GoLive(next_);
    return caught_up;
  });
}

Batch HubSubscription::End(absl::Status status) {
  ended_ = true;
  catch_up_.reset();
  end_status_ = std::move(status);
  compacted_ = core_->views()->compact_revision();
  inbox_.Close();
  return EndBatch();
}

Batch HubSubscription::EndBatch() const {
  Batch batch;
  if (kv::IsCompacted(end_status_)) {
    batch.compacted = true;
    batch.compact_revision = compacted_;
  } else {
    batch.error = end_status_;
  }
  return batch;
}

void HubSubscription::StandFor(int64_t watches) {
  core_->watches.fetch_add(watches - watches_, std::memory_order_relaxed);
  watches_ = watches;
}

int64_t HubSubscription::synced_revision() const {
  if (ended_ || !taken_.empty()) return -1;
  return core_->audience.With([&](const Audience& audience) -> int64_t {
    if (!inbox_.LiveAndEmpty()) return -1;
    const int64_t revision = std::max(audience.offered_revision, through_);
    return revision >= start_ - 1 ? revision : -1;
  });
}

bool HubSubscription::Wants(const kv::Event& event) const {
  return event.type == kv::EventType::kPut ? options_.want_puts : options_.want_deletes;
}

// What was there one revision before the event is readable only above what is compacted. There it
// has to be: an event without it would say that there was nothing. A key that is deleted and
// created again in one revision is, as in etcd, a created one.
bool HubSubscription::WantsPrevious(const kv::Event& event, int64_t compacted) const {
  const bool deleted = event.type == kv::EventType::kDelete;
  if (!options_.prev_kv && !(options_.prev_kv_of_deletes && deleted)) return false;
  const bool created = !deleted && event.create_revision == event.revision.main;
  return !created && event.previous.main != 0 && event.revision.main > compacted;
}

// A store that is larger than memory has most previous pairs on disk. Read one after the other,
// they would come more slowly than the writes, which read nothing.
std::vector<kv::EncodedKeyValue> HubSubscription::FindPrevious(std::span<const EventRef> events,
                                                               int64_t compacted) {
  const auto wanted = [&](const EventRef& event) { return WantsPrevious(*event, compacted); };
  if (std::ranges::none_of(events, wanted)) return {};
  std::vector<kv::EncodedKeyValue> found(events.size());
  std::vector<kv::Revision> missing;
  core_->window.With([&](const EventWindow& window) {
    for (size_t i = 0; i < events.size(); ++i) {
      if (!wanted(events[i])) continue;
      found[i] = window.Record(events[i]->previous);
      if (found[i] == nullptr && events[i]->revision.main > prefetched_through_)
        missing.push_back(events[i]->previous);
    }
  });
  prefetched_through_ = std::max(prefetched_through_, events.back()->revision.main);
  if (missing.size() < 2) return found;
  const auto view = core_->views();
  for (const kv::Revision revision : missing) view->PrefetchRecord(revision);
  return found;
}

absl::Status HubSubscription::Deliver(std::span<const EventRef> events, int64_t compacted,
                                      size_t max_bytes, Batch& batch) {
  std::vector<kv::EncodedKeyValue> previous = FindPrevious(events, compacted);
  batch.events.reserve(events.size());
  size_t bytes = 0;
  for (size_t i = 0; i < events.size(); ++i) {
    const kv::Event& event = *events[i];
    if (bytes > max_bytes && event.revision.main != events[i - 1]->revision.main) break;
    Delivered delivered{.event = events[i], .prev_kv = nullptr};
    if (WantsPrevious(event, compacted)) {
      delivered.prev_kv =
          previous[i] != nullptr ? std::move(previous[i]) : core_->views()->Record(event.previous);
      if (delivered.prev_kv == nullptr && event.revision.main > core_->views()->compact_revision())
        return absl::DataLossError("cannot read the previous value of an event");
    }
    bytes += BytesOf(delivered);
    batch.events.push_back(std::move(delivered));
  }
  core_->events_delivered.fetch_add(watches_ * std::ssize(batch.events), std::memory_order_relaxed);
  return absl::OkStatus();
}

}  // namespace pintle::watch
