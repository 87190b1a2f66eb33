#include "watch/previous_values.h"

#include <algorithm>
#include <utility>

#include "kv/kept_revisions.h"

namespace pintle::watch {

absl::Status PreviousValues::Unreadable() {
  return absl::DataLossError("cannot read the previous value of an event");
}

// What was there one revision before the event is readable only above what is compacted. There it
// has to be: an event without it would say that there was nothing. A key that is deleted and
// created again in one revision is, as in etcd, a created one.
bool PreviousValues::IsWanted(const kv::Event& event) const {
  const bool deleted = event.type == kv::EventType::kDelete;
  if (!options_.prev_kv && !(options_.prev_kv_of_deletes && deleted)) return false;
  const bool created = !deleted && event.create_revision == event.revision.main;
  return !created && event.previous.main != 0 && event.revision.main > compacted_;
}

// A store that is larger than memory has most previous pairs on disk. Read one after the other,
// they would come more slowly than the writes, which read nothing.
void PreviousValues::FindInWindow(kv::Revision& prefetched) {
  if (std::ranges::none_of(events_, [this](const EventRef& event) { return IsWanted(*event); }))
    return;
  found_.resize(events_.size());
  std::vector<kv::Revision> missing;
  core_.window.With([&](const EventWindow& window) {
    for (size_t i = 0; i < events_.size(); ++i) {
      const kv::Event& event = *events_[i];
      if (!IsWanted(event)) continue;
      found_[i] = window.Record(event.previous);
      if (found_[i] == nullptr && event.revision > prefetched) missing.push_back(event.previous);
    }
  });
  prefetched = std::max(prefetched, events_.back()->revision);
  if (missing.size() < 2) return;
  const auto view = core_.views();
  for (const kv::Revision revision : missing) view->PrefetchRecord(revision);
}

bool PreviousValues::Read(size_t index, kv::EncodedKeyValue& previous) {
  const kv::Event& event = *events_[index];
  if (!IsWanted(event)) return true;
  previous = found_[index] != nullptr ? std::move(found_[index])
                                      : kv::KeptRevisions::PreviousRecord(*core_.views(), event);
  return previous != nullptr || event.revision.main <= core_.views()->compact_revision();
}

}  // namespace pintle::watch
