#include "watch/large_revision.h"

#include "base/status_macros.h"
#include "kv/errors.h"
#include "kv/kept_revisions.h"
#include "watch/catch_up.h"
#include "watch/previous_values.h"

namespace pintle::watch {

LargeRevision::LargeRevision(std::shared_ptr<HubCore> core, SubscribeOptions options,
                             int64_t revision, int64_t compacted)
    : core_(std::move(core)),
      options_(std::move(options)),
      kept_(kv::KeptRevisions::Keep(*core_->views(), revision)),
      // Previous values that are being removed could be measured, and then be missing.
      compacted_(kept_ == nullptr ? revision : compacted),
      unscanned_{revision, 0} {}

absl::Status LargeRevision::Scan(size_t max_bytes) {
  PINTLE_ASSIGN_OR_RETURN(
      Missed missed,
      ScanHistory(*core_, FilterOf(options_), {.from = unscanned_, .max_revision_bytes = max_bytes},
                  /*kept=*/true));
  if (missed.events.empty() || missed.events.back()->revision.main != revision())
    return absl::UnavailableError("the store is being replaced");
  scanned_ = std::move(missed.events);
  unscanned_.sub = scanned_.back()->revision.sub + 1;
  has_unscanned_ = missed.cut;
  return absl::OkStatus();
}

Batch LargeRevision::Next(size_t max_bytes) {
  Batch part;
  if (scanned_.empty()) part.error = Scan(max_bytes);
  if (kv::IsCompacted(part.error))
    return {.events = {},
            .compacted = true,
            .compact_revision = core_->views()->compact_revision(),
            .error = {}};
  if (!part.error.ok()) return part;
  PreviousValues previous(*core_, options_, scanned_, compacted_, prefetched_);
  for (size_t i = 0, bytes = 0; i < scanned_.size() && bytes <= max_bytes; ++i) {
    Delivered delivered{.event = scanned_[i], .prev_kv = nullptr};
    if (!previous.Take(i, delivered.prev_kv))
      return {.events = {}, .error = PreviousValues::Unreadable()};
    bytes += delivered.event->kv->size() + delivered.prev_kv->size();
    part.events.push_back(std::move(delivered));
  }
  scanned_.erase(scanned_.begin(), scanned_.begin() + std::ssize(part.events));
  // A scan's last event can have any size, and may be this cursor's own copy.
  if (!scanned_.empty() && scanned_.back()->kv->size() > max_bytes) {
    unscanned_ = scanned_.back()->revision;
    has_unscanned_ = true;
    scanned_.pop_back();
  }
  part.revision = revision();
  part.partial = has_unscanned_ || !scanned_.empty();
  return part;
}

void LargeRevision::CountDelivered(const Batch& part) const {
  core_->events_delivered.fetch_add(std::ssize(part.events), std::memory_order_relaxed);
}

}  // namespace pintle::watch
