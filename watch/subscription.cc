#include "watch/subscription.h"

#include <algorithm>
#include <utility>

#include "kv/errors.h"
#include "watch/previous_values.h"

namespace pintle::watch {
namespace {

// Events fetched from the window in one go: bounds how long it is held.
constexpr size_t kFetch = 256;

constexpr int64_t kNothingCompacted = -1;

}  // namespace

HubSubscription::HubSubscription(std::shared_ptr<HubCore> core, SubscribeOptions options,
                                 std::function<void()> wake)
    : core_(std::move(core)),
      options_(std::move(options)),
      max_revision_bytes_(options_.large_revisions == LargeRevisions::kWhole
                              ? SIZE_MAX
                              : core_->large_revision_bytes),
      inbox_(std::move(wake), core_->behind) {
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
    if (!audience.unwatched.empty()) {
      window.Append(std::exchange(audience.unwatched, {}), audience.offered_revision,
                    core_->window_bytes);
    }
    window.StartAt(view->revision());
    return window.revision();
  });
  audience.index.Add(options_.range, this);
  start_ = options_.start_revision;
  if (start_ < 0 || (start_ > 0 && start_ < compacted)) {
    ended_ = true;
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
  // One more than the inbox takes is enough to make it overflow.
  if (!Wants(event) || gathered_.size() > Inbox::kMaxQueued) return false;
  gathered_.push_back({position, event.revision.main});
  return gathered_.size() == 1;
}

void HubSubscription::OfferGathered() {
  inbox_.Offer(gathered_);
  gathered_.clear();
  if (gathered_.capacity() > kFetch) gathered_.shrink_to_fit();
}

Batch HubSubscription::Next(size_t max_bytes) {
  if (ended_) return EndBatch();
  if (large_ != nullptr) return NextPart(max_bytes);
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
  const size_t count = Deliver(events, /*cut=*/0, kNothingCompacted, max_bytes, batch);
  if (count == 0) return batch;
  taken_.erase(taken_.begin(), taken_.begin() + static_cast<ptrdiff_t>(count));
  if (taken_.empty() && taken_.capacity() > kFetch) taken_.shrink_to_fit();
  batch.revision = events[count - 1]->revision.main;
  through_ = batch.revision;
  batch.more = batch.partial || !taken_.empty() || !inbox_.Settle();
  return batch;
}

Batch HubSubscription::NextPart(size_t max_bytes) {
  Batch part = large_->Next(max_bytes);
  if (part.compacted) return EndAsCompacted();
  if (!part.error.ok()) return part;
  large_->CountDelivered(part);
  if (!part.partial) large_.reset();
  part.more = true;
  return part;
}

void HubSubscription::BeginCatchUp() {
  catch_up_ = std::make_unique<CatchUp>(*core_, FilterOf(options_), max_revision_bytes_);
}

Batch HubSubscription::NextMissed(size_t max_bytes) {
  if (!behind()) {  // the caller may be on a thread that must not read history
    BeginCatchUp();
    return {.events = {}, .more = true, .error = {}};
  }
  auto missed = catch_up_->Read(next_, std::min(max_bytes, piece_bytes_));
  if (kv::IsCompacted(missed.status())) return EndAsCompacted();
  if (!missed.ok()) return {.events = {}, .error = missed.status()};
  Batch batch;
  const int64_t compacted = core_->views()->compact_revision();
  const size_t count =
      Deliver(missed->events, missed->cut ? missed->next : 0, compacted, max_bytes, batch);
  if (!batch.error.ok()) return batch;
  if (count > batch.events.size()) {  // a large revision
    missed->next = missed->events.front()->revision.main + 1;
  } else if (count < missed->events.size()) {  // previous values have filled the batch
    missed->next = missed->events[count]->revision.main;
    piece_bytes_ = 0;
    for (const Delivered& each : batch.events) piece_bytes_ += MemoryOf(*each.event);
  }
  // Not the store's revision: a client that resumed after that would miss the later pieces.
  batch.revision = missed->next - 1;
  if (piece_bytes_ < max_bytes) piece_bytes_ *= 2;
  // The store may be at an older position than this subscription, or than its start.
  next_ = std::max(next_, missed->next);
  through_ = std::max(through_, missed->next - 1);
  batch.more = batch.partial || !TryGoLive();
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

Batch HubSubscription::EndAsCompacted() {
  ended_ = true;
  catch_up_.reset();
  large_.reset();
  compacted_ = core_->views()->compact_revision();
  inbox_.Close();
  return EndBatch();
}

Batch HubSubscription::EndBatch() const {
  return {.events = {}, .compacted = true, .compact_revision = compacted_, .error = {}};
}

void HubSubscription::StandFor(int64_t watches) {
  core_->watches.fetch_add(watches - watches_, std::memory_order_relaxed);
  watches_ = watches;
  inbox_.SetReported(watches > 0);
}

int64_t HubSubscription::synced_revision() const {
  if (ended_ || large_ != nullptr || !taken_.empty()) return -1;
  return core_->audience.With([&](const Audience& audience) -> int64_t {
    if (!inbox_.LiveAndEmpty()) return -1;
    const int64_t revision = std::max(audience.offered_revision, through_);
    return revision >= start_ - 1 ? revision : -1;
  });
}

bool HubSubscription::Wants(const kv::Event& event) const {
  return event.type == kv::EventType::kPut ? options_.want_puts : options_.want_deletes;
}

size_t HubSubscription::Deliver(std::span<const EventRef> events, int64_t cut, int64_t compacted,
                                size_t max_bytes, Batch& batch) {
  if (cut != 0 && events.front()->revision.main == cut) return BeginLarge(events, compacted, batch);
  PreviousValues previous(*core_, options_, events, compacted, prefetched_);
  batch.events.reserve(events.size());
  size_t bytes = 0;
  size_t revision_bytes = 0;
  const bool is_strict =
      max_bytes <= kStrictBatchBytes && options_.large_revisions == LargeRevisions::kAsReader;
  for (size_t i = 0, first = 0; i < events.size(); ++i) {  // `first`: of this revision
    const kv::Event& event = *events[i];
    if (event.revision.main != events[first]->revision.main) {
      if (bytes > max_bytes || event.revision.main == cut) break;
      first = i;
      revision_bytes = 0;
    }
    Delivered delivered{.event = events[i], .prev_kv = nullptr};
    bool is_large = revision_bytes > max_revision_bytes_;
    const bool is_read = !is_large && previous.Take(i, delivered.prev_kv);
    revision_bytes += MemoryOf(event) + delivered.prev_kv->size();
    is_large = is_large || (is_strict && revision_bytes > max_bytes);
    if (is_large || !is_read) {
      batch.events.resize(first);
      batch.events.shrink_to_fit();
      if (first > 0) break;
      if (is_large) return BeginLarge(events, compacted, batch);
      batch.error = PreviousValues::Unreadable();
      return 0;
    }
    bytes += event.kv->size() + delivered.prev_kv->size();
    batch.events.push_back(std::move(delivered));
  }
  core_->events_delivered.fetch_add(watches_ * std::ssize(batch.events), std::memory_order_relaxed);
  return batch.events.size();
}

size_t HubSubscription::BeginLarge(std::span<const EventRef> events, int64_t compacted,
                                   Batch& batch) {
  const int64_t revision = events.front()->revision.main;
  large_ = std::make_shared<LargeRevision>(core_, options_, revision, compacted);
  batch.partial = options_.large_revisions == LargeRevisions::kInParts;
  if (!batch.partial) batch.large = std::exchange(large_, nullptr);
  return static_cast<size_t>(std::ranges::count(
      events, revision, [](const EventRef& each) { return each->revision.main; }));
}

}  // namespace pintle::watch
