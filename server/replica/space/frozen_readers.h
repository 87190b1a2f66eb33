// FrozenReaders: the backups, snapshots and content checks that are under way. Each pins the
// segments of its moment, and is ended before those fill the disk.
//
// A reader is ended at once if the disk is nearly full. Otherwise it is ended only if it has
// stalled, and pins a quarter of the live data. Its reads then fail with ABORTED.
//
// Threads: any; EndHoarders from one at a time. Owner: Member, which a reader may outlive.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "kv/backend.h"

namespace pintle::server::replica {

class FrozenReaders {
 public:
  static constexpr absl::Duration kStalledAfter = absl::Seconds(30);

  // A reader that pins less than `min_pinned_bytes` is never ended.
  explicit FrozenReaders(uint64_t min_pinned_bytes) : min_pinned_bytes_(min_pinned_bytes) {}

  std::shared_ptr<const kv::BackendReader> Track(std::shared_ptr<const kv::BackendReader> content);
  // The present readers now pin a whole store.
  void StoreReplaced();

  void EndHoarders(absl::Time now, uint64_t live_bytes, bool disk_nearly_full);

 private:
  class Reader;

  std::vector<std::shared_ptr<Reader>> Open();

  const uint64_t min_pinned_bytes_;
  base::Mutex mutex_;
  std::vector<std::weak_ptr<Reader>> readers_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica
