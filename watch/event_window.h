// EventWindow: the recent events, by revision, bounded in bytes.
//
// A ring: the oldest whole revisions leave when there are too many bytes. What arrived with the
// last Append never leaves before the next one, so that whatever has left is readable in the store
// (which publishes after us). Not synchronised: Hub keeps it behind a kv::Guarded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "kv/read_view.h"
#include "kv/types.h"

namespace pintle::watch {

using EventRef = std::shared_ptr<const kv::Event>;

// A piece of the history, like kv::ReadView::History.
struct Missed {
  std::vector<EventRef> events;
  int64_t next = 0;  // first revision that is not complete; the store may not be there yet
  size_t skipped_bytes = 0;
  bool cut = false;  // `events` ends with a part of revision `next`
};

class EventWindow {
 public:
  // Events are numbered from 0 in the order of Append: an index that stays valid while others
  // leave.
  using Position = uint64_t;

  // Says where the store stands: of use before the first Append. (Were the store ever ahead, what
  // is here would have a hole behind it: it is forgotten.)
  void StartAt(int64_t revision);

  // Everything here is forgotten, and the store stands at `revision`, be it lower or higher.
  void Reset(int64_t revision);

  // Whole revisions, in order, newer than everything here, without a gap. What was here before
  // stays within `max_bytes`. Returns the position of the first.
  Position Append(std::vector<kv::Event> events, int64_t revision, size_t max_bytes);

  // Everything in [first_revision(), revision()] is here. -1 before StartAt and Append.
  int64_t first_revision() const { return first_revision_; }
  int64_t revision() const { return revision_; }
  size_t bytes() const { return bytes_; }

  EventRef At(Position position) const;  // null when it has left
  // Of the last Append, and valid until the next Append or Reset.
  const kv::Event& Peek(Position position) const { return EventAt(position - first_position_); }

  // Like kv::ReadView::ScanEvents, but only matching events count for `max_bytes`. It also stops
  // after the revision in which it has looked at `max_events`. `from` >= first_revision().
  Missed Scan(const kv::ChangeFilter& filter, const kv::EventScan& scan, size_t max_events) const;

  size_t CountFrom(int64_t from) const;  // the events of revisions >= `from`

  EventRef Find(kv::Revision revision) const;               // null when that change is not here
  kv::EncodedKeyValue Record(kv::Revision revision) const;  // likewise

 private:
  // An event that nobody watches gets no allocation of its own.
  struct Slot {
    kv::Event event;
    mutable EventRef shared;
  };

  // An index counts from the oldest event, through events_ and then large_batch_.
  size_t size() const { return events_.size() + large_batch_.size(); }
  const kv::Event& EventAt(size_t index) const {
    return index < events_.size() ? events_[index].event : large_batch_[index - events_.size()];
  }
  EventRef Share(size_t index) const;
  size_t LowerBound(kv::Revision revision) const;
  void Evict(size_t max_bytes);

  std::deque<Slot> events_;
  // The last Append, if it has more events than the window holds. Slots and shared copies would
  // almost double the memory that a large deletion takes.
  std::vector<kv::Event> large_batch_;
  Position first_position_ = 0;
  int64_t first_revision_ = -1;
  int64_t revision_ = -1;
  size_t bytes_ = 0;
};

}  // namespace pintle::watch
