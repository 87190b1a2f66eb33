#include "watch/event_window.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/pool.h"

namespace pintle::watch {

const EventRef& EventWindow::Slot::Share() const {
  if (shared != nullptr) return shared;
  return shared = std::allocate_shared<kv::Event>(
             base::PoolAllocator<kv::Event>(),
             kv::Event{event.type, event.revision, event.key.ShallowCopy(), event.kv,
                       event.create_revision, event.previous});
}

void EventWindow::StartAt(int64_t revision) {
  if (revision_ < revision) Reset(revision);
}

void EventWindow::Reset(int64_t revision) {
  first_position_ += events_.size();
  events_.clear();
  bytes_ = 0;
  revision_ = revision;
  first_revision_ = revision + 1;
}

EventWindow::Position EventWindow::Append(std::span<kv::Event> events, int64_t revision,
                                          size_t max_bytes) {
  PINTLE_CHECK(events.empty() || events.front().revision.main > revision_,
               "events are published once and in order");
  Evict(max_bytes);
  if (first_revision_ < 0) {
    first_revision_ = events.empty() ? revision + 1 : events.front().revision.main;
  }
  const Position position = first_position_ + events_.size();
  for (kv::Event& event : events) {
    bytes_ += MemoryOf(event);
    events_.push_back({std::move(event), nullptr});
  }
  revision_ = std::max(revision_, revision);
  return position;
}

void EventWindow::Evict(size_t max_bytes) {
  while (bytes_ > max_bytes && !events_.empty()) {
    const int64_t leaving = events_.front().event.revision.main;
    while (!events_.empty() && events_.front().event.revision.main == leaving) {
      bytes_ -= MemoryOf(events_.front().event);
      events_.pop_front();
      ++first_position_;
    }
    first_revision_ = leaving + 1;
  }
}

EventRef EventWindow::At(Position position) const {
  if (position < first_position_ || position - first_position_ >= events_.size()) return nullptr;
  return events_[position - first_position_].Share();
}

Missed EventWindow::Scan(const kv::ChangeFilter& filter, const kv::EventScan& scan,
                         size_t max_events) const {
  Missed missed{.events = {}, .next = scan.from.main, .revision = revision_};
  size_t seen = 0;
  size_t bytes = 0;
  size_t revision_bytes = 0;
  for (auto it = LowerBound(scan.from); it != events_.end(); ++it, ++seen) {
    const kv::Event& event = it->event;
    if (std::exchange(missed.next, event.revision.main) != event.revision.main) {
      if (seen >= max_events || bytes > scan.max_bytes) return missed;
      revision_bytes = 0;
    }
    if (!filter.Matches(event)) {
      missed.skipped_bytes += MemoryOf(event);
      continue;
    }
    missed.cut = revision_bytes > scan.max_revision_bytes;
    if (missed.cut) return missed;
    bytes += MemoryOf(event);
    revision_bytes += MemoryOf(event);
    missed.events.push_back(it->Share());
  }
  missed.next = revision_ + 1;
  return missed;
}

size_t EventWindow::CountFrom(int64_t from) const {
  return static_cast<size_t>(events_.end() - LowerBound({from, 0}));
}

EventRef EventWindow::Find(kv::Revision revision) const {
  const auto it = LowerBound(revision);
  return it != events_.end() && it->event.revision == revision ? it->Share() : nullptr;
}

kv::EncodedKeyValue EventWindow::Record(kv::Revision revision) const {
  const auto it = LowerBound(revision);
  return it != events_.end() && it->event.revision == revision ? it->event.kv : nullptr;
}

std::deque<EventWindow::Slot>::const_iterator EventWindow::LowerBound(kv::Revision revision) const {
  return std::ranges::lower_bound(events_, revision, {},
                                  [](const Slot& slot) { return slot.event.revision; });
}

}  // namespace pintle::watch
