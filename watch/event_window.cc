#include "watch/event_window.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/pool.h"

namespace pintle::watch {

EventRef EventWindow::Share(size_t index) const {
  const auto copy = [](const kv::Event& event) -> EventRef {
    return std::allocate_shared<kv::Event>(
        base::PoolAllocator<kv::Event>(),
        kv::Event{event.type, event.revision, event.key.ShallowCopy(), event.kv,
                  event.create_revision, event.previous});
  };
  if (index >= events_.size()) return copy(EventAt(index));
  const Slot& slot = events_[index];
  if (slot.shared == nullptr) slot.shared = copy(slot.event);
  return slot.shared;
}

void EventWindow::StartAt(int64_t revision) {
  if (revision_ < revision) Reset(revision);
}

void EventWindow::Reset(int64_t revision) {
  first_position_ += size();
  events_.clear();
  large_batch_ = std::vector<kv::Event>();
  bytes_ = 0;
  revision_ = revision;
  first_revision_ = revision + 1;
}

EventWindow::Position EventWindow::Append(std::vector<kv::Event> events, int64_t revision,
                                          size_t max_bytes) {
  PINTLE_CHECK(events.empty() || events.front().revision.main > revision_,
               "events are published once and in order");
  Evict(max_bytes);
  if (first_revision_ < 0) {
    first_revision_ = events.empty() ? revision + 1 : events.front().revision.main;
  }
  const Position position = first_position_ + events_.size();
  for (const kv::Event& event : events) bytes_ += MemoryOf(event);
  if (events.size() > max_bytes / kv::kEventOverheadBytes) {
    large_batch_ = std::move(events);
  } else {
    for (kv::Event& event : events) events_.push_back({std::move(event), nullptr});
  }
  revision_ = std::max(revision_, revision);
  return position;
}

// Leaves large_batch_ empty.
void EventWindow::Evict(size_t max_bytes) {
  size_t gone = 0;
  while (bytes_ > max_bytes && gone < size()) {
    const int64_t leaving = EventAt(gone).revision.main;
    while (gone < size() && EventAt(gone).revision.main == leaving)
      bytes_ -= MemoryOf(EventAt(gone++));
    first_revision_ = leaving + 1;
  }
  first_position_ += gone;
  for (; gone > 0 && !events_.empty(); --gone) events_.pop_front();
  std::vector<kv::Event> large = std::exchange(large_batch_, {});
  for (size_t i = gone; i < large.size(); ++i) events_.push_back({std::move(large[i]), nullptr});
}

EventRef EventWindow::At(Position position) const {
  if (position < first_position_ || position - first_position_ >= size()) return nullptr;
  return Share(position - first_position_);
}

Missed EventWindow::Scan(const kv::ChangeFilter& filter, const kv::EventScan& scan,
                         size_t max_events) const {
  Missed missed{.events = {}, .next = scan.from.main};
  size_t seen = 0;
  size_t bytes = 0;
  size_t revision_bytes = 0;
  for (size_t at = LowerBound(scan.from); at < size(); ++at, ++seen) {
    const kv::Event& event = EventAt(at);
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
    missed.events.push_back(Share(at));
  }
  missed.next = revision_ + 1;
  return missed;
}

size_t EventWindow::CountFrom(int64_t from) const { return size() - LowerBound({from, 0}); }

EventRef EventWindow::Find(kv::Revision revision) const {
  const size_t at = LowerBound(revision);
  return at < size() && EventAt(at).revision == revision ? Share(at) : nullptr;
}

kv::EncodedKeyValue EventWindow::Record(kv::Revision revision) const {
  const size_t at = LowerBound(revision);
  return at < size() && EventAt(at).revision == revision ? EventAt(at).kv : nullptr;
}

size_t EventWindow::LowerBound(kv::Revision revision) const {
  const auto slot = std::ranges::lower_bound(events_, revision, {},
                                             [](const Slot& each) { return each.event.revision; });
  const auto event = std::ranges::lower_bound(large_batch_, revision, {}, &kv::Event::revision);
  return static_cast<size_t>((slot - events_.begin()) + (event - large_batch_.begin()));
}

}  // namespace pintle::watch
