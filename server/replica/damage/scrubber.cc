#include "server/replica/damage/scrubber.h"

#include <algorithm>
#include <memory>

#include "base/log.h"

namespace pintle::server::replica {

Scrubber::Scrubber(const Dependencies& dependencies, absl::Duration interval)
    : deps_(dependencies),
      interval_(interval),
      due_ns_(absl::ToUnixNanos(deps_.clock.Now() + std::min(interval, kFirstPassAfter))) {}

void Scrubber::Tick() {
  if (absl::ToUnixNanos(deps_.clock.Now()) < due_ns_ || !step_.Claim()) return;
  deps_.snapshot_mailbox.Post([this] {
    Step();
    step_.Release();
    Tick();
  });
}

void Scrubber::Step() {
  kSnapshotThread.Check();
  const absl::Time now = deps_.clock.Now();
  if (!pass_) pass_ = Pass{.begun = now, .last_revision = deps_.store.store().view()->revision()};
  const std::shared_ptr<storage::WriteBehind> backend = deps_.store.backend();
  if (backend->repairable() == nullptr || pass_->next.main > pass_->last_revision)
    return Finish(*backend);
  const absl::StatusOr<uint64_t> bytes = backend->repairable()->ScrubSegment(pass_->next);
  if (bytes.ok() && *bytes == 0) return Finish(*backend);
  if (!bytes.ok() && std::exchange(pass_->complete, false))
    base::LogWarning("failed to scrub a segment: {}", bytes.status().ToString());
  // It may catch up by a second, so that the rate does not depend on the heartbeat interval.
  const absl::Time due = std::max(absl::FromUnixNanos(due_ns_), now - absl::Seconds(1));
  due_ns_ = absl::ToUnixNanos(due + absl::Seconds(bytes.value_or(0)) / kBytesPerSecond);
}

void Scrubber::Finish(storage::WriteBehind& backend) {
  const bool complete =
      (backend.repairable() == nullptr || backend.ScrubManifest().ok()) && pass_->complete;
  const absl::Time now = deps_.clock.Now();
  if (complete) deps_.counters.scrubbed_ns = absl::ToUnixNanos(now);
  due_ns_ = absl::ToUnixNanos(std::max(pass_->begun + interval_, now + interval_ / 10));
  pass_.reset();
}

}  // namespace pintle::server::replica
