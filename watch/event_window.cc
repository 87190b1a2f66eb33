#include "watch/event_window.h"

#include <algorithm>
#include <memory>

#include "base/check.h"

namespace pintle::watch {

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

EventWindow::Position EventWindow::Append(std::span<const kv::Event> events, int64_t revision,
                                          size_t max_bytes) {
  PINTLE_CHECK(events.empty() || events.front().revision.main > revision_,
               "events are published once and in order");
  Evict(max_bytes);
  if (first_revision_ < 0) {
    first_revision_ = events.empty() ? revision + 1 : events.front().revision.main;
  }
  const Position position = first_position_ + events_.size();
  for (const kv::Event& event : events) {
    events_.push_back(std::make_shared<const LoggedEvent>(event));
    bytes_ += events_.back()->size();
  }
  revision_ = std::max(revision_, revision);
  return position;
}

void EventWindow::Evict(size_t max_bytes) {
  while (bytes_ > max_bytes && !events_.empty()) {
    const int64_t leaving = events_.front()->revision();
    while (!events_.empty() && events_.front()->revision() == leaving) {
      bytes_ -= events_.front()->size();
      events_.pop_front();
      ++first_position_;
    }
    first_revision_ = leaving + 1;
  }
}

EventRef EventWindow::At(Position position) const {
  if (position < first_position_ || position - first_position_ >= events_.size()) return nullptr;
  return events_[position - first_position_];
}

EventWindow::Slice EventWindow::From(int64_t from, size_t max_events) const {
  Slice slice{.events = {}, .next = revision_ + 1};
  for (auto it = LowerBound({from, 0}); it != events_.end(); ++it) {
    const int64_t revision = (*it)->revision();
    if (slice.events.size() >= max_events && revision != slice.events.back()->revision()) {
      slice.next = revision;
      break;
    }
    slice.events.push_back(*it);
  }
  return slice;
}

size_t EventWindow::CountFrom(int64_t from) const {
  return static_cast<size_t>(events_.end() - LowerBound({from, 0}));
}

EventRef EventWindow::Find(kv::Revision revision) const {
  const auto it = LowerBound(revision);
  return it != events_.end() && (*it)->event().revision == revision ? *it : nullptr;
}

std::deque<EventRef>::const_iterator EventWindow::LowerBound(kv::Revision revision) const {
  return std::ranges::lower_bound(events_, revision, {},
                                  [](const EventRef& event) { return event->event().revision; });
}

}  // namespace pintle::watch
