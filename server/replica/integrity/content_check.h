// ContentCheck: reads all of a frozen store at a bounded rate, so that bytes which went bad are
// found although nobody asks for them, and makes the hash that members compare.
//
// Begin: from the apply thread, between two batches, at the position of a kHashCheck entry. Step:
// one slice, on the snapshot thread, at every tick: kBytesPerStep in 100 ms are at most 20 MB/s.
// The rest from any. One check at a time: Begin is ignored while one is running, or a store that
// takes longer than the interval would never be read to its end.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "kv/hash/content_hash.h"
#include "raft/types.h"
#include "server/replica/integrity/checkpoint.h"

namespace pintle::server::replica {

class ContentCheck {
 public:
  static constexpr size_t kBytesPerStep = size_t{2} << 20;

  void Begin(std::shared_ptr<const kv::BackendReader> content, raft::Index index);
  // The hash, once the last slice has been read.
  absl::StatusOr<std::optional<Checkpoint>> Step();
  // The store has another content: what it was does not matter.
  void Drop();

  bool busy() const { return busy_.load(std::memory_order_relaxed); }

  struct Progress {
    raft::Index index;
    uint64_t steps = 0;
    bool operator==(const Progress&) const = default;
  };
  // Empty: no check is running.
  std::optional<Progress> progress() const;

 private:
  struct Check {
    kv::ContentHash hash;
    Progress progress;  // under the mutex
  };

  mutable base::Mutex mutex_;  // not held while reading
  std::shared_ptr<Check> check_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> busy_{false};
};

}  // namespace pintle::server::replica
