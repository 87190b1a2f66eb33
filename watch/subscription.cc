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

std::vector<EventRef> HubSubscription::Fetch() const {
  std::vector<EventRef> events;
  events.reserve(std::min(taken_.size(), kFetch));
  core_->window.With([&](const EventWindow& window) {
    for (const Inbox::Item& item : taken_) {
      if (events.size() >= kFetch && item.revision != events.back()->revision.main) break;
      EventRef event = window.At(item.position);
      if (event == nullptr) break;
      events.push_back(std::move(event));
    }
  });
  return events;
}

Batch HubSubscription::NextLive(size_t max_bytes) {
  const std::vector<EventRef> events = Fetch();
  if (events.empty()) {  // slower than the window is long
    next_ = taken_.front().revision;
    taken_.clear();
    inbox_.FallBehind(next_);
    return NextMissed(max_bytes);
  }
  Batch batch;
  batch.events.reserve(events.size());
  size_t bytes = 0;
  for (const EventRef& event : events) {
    if (bytes > max_bytes && event->revision.main != batch.revision) break;
    taken_.pop_front();
    if (absl::Status given = Deliver(event, kNothingCompacted, batch); !given.ok())
      return End(std::move(given));
    batch.revision = event->revision.main;
    bytes += BytesOf(batch.events.back());
  }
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
  auto missed = catch_up_->Read(next_, max_bytes);
  if (!missed.ok()) return End(missed.status());
  Batch batch;
  batch.revision = missed->revision;
  const int64_t compacted = core_->views()->compact_revision();
  for (const EventRef& event : missed->events) {
    if (absl::Status given = Deliver(event, compacted, batch); !given.ok())
      return End(std::move(given));
  }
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
absl::Status HubSubscription::Deliver(const EventRef& event, int64_t compacted, Batch& batch) {
  Delivered delivered{.event = event, .prev_kv = nullptr};
  const bool created =
      event->type == kv::EventType::kPut && event->create_revision == event->revision.main;
  const bool wants_previous =
      options_.prev_kv || (options_.prev_kv_of_deletes && event->type == kv::EventType::kDelete);
  const kv::Revision previous = event->previous;
  if (wants_previous && !created && previous.main != 0 && event->revision.main > compacted) {
    const EventRef recent =
        core_->window.With([&](const EventWindow& window) { return window.Find(previous); });
    delivered.prev_kv = recent != nullptr ? recent->kv : core_->views()->Record(previous);
    if (delivered.prev_kv == nullptr && event->revision.main > core_->views()->compact_revision())
      return absl::DataLossError("cannot read the previous value of an event");
  }
  batch.events.push_back(std::move(delivered));
  core_->events_delivered.fetch_add(watches_, std::memory_order_relaxed);
  return absl::OkStatus();
}

}  // namespace pintle::watch
