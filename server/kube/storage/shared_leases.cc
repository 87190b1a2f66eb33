#include "server/kube/storage/shared_leases.h"

#include <algorithm>
#include <utility>

namespace pintle::server::kube {

void SharedLeases::Acquire(absl::Duration ttl, absl::Time now, Acquired done) {
  const absl::Duration window = std::min(ttl / 20, absl::Minutes(1));
  kv::LeaseId usable;
  bool grant = false;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    Bucket& bucket = buckets_[ttl];
    if (bucket.id.value() != 0 && now < bucket.until) {
      usable = bucket.id;
    } else {
      bucket.waiting.push_back(std::move(done));
      grant = !std::exchange(bucket.granting, true);
    }
  }
  if (usable.value() != 0) return done(usable);
  if (!grant) return;
  store_.GrantLease(ttl + window,
                    [this, ttl, until = now + window](const absl::StatusOr<kv::LeaseId>& lease) {
                      Granted(ttl, until, lease);
                    });
}

void SharedLeases::Granted(absl::Duration ttl, absl::Time until,
                           const absl::StatusOr<kv::LeaseId>& lease) {
  std::vector<Acquired> waiting;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    Bucket& bucket = buckets_[ttl];
    bucket.granting = false;
    if (lease.ok()) {
      bucket.id = *lease;
      bucket.until = until;
    }
    waiting.swap(bucket.waiting);
  }
  for (Acquired& each : waiting) each(lease);
}

void SharedLeases::Forget(kv::LeaseId id) {
  const std::lock_guard<std::mutex> lock(mutex_);
  for (auto& [ttl, bucket] : buckets_) {
    if (bucket.id == id) bucket.until = absl::InfinitePast();
  }
}

}  // namespace pintle::server::kube
