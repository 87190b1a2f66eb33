// ReadMostly<T>: a value that many threads read for every request, and that is changed per batch.
//
// A reader takes the lock of its own thread's shard (counters.h), so readers share no lock and no
// cache line. A writer takes them all. Neither function may block or be nested.
#pragma once

#include <array>
#include <mutex>
#include <utility>

#include "base/counters.h"

namespace pintle::base {

template <typename T>
class ReadMostly {
 public:
  template <typename Use>
  auto Read(Use&& use) const {
    const std::lock_guard lock(shards_[ThreadShard()].mutex);
    return std::forward<Use>(use)(value_);
  }
  template <typename Use>
  auto Write(Use&& use) {
    const AllLocked locked(shards_);
    return std::forward<Use>(use)(value_);
  }

 private:
  struct alignas(64) Shard {
    mutable std::mutex mutex;  // ABSL_GUARDED_BY cannot say "any one to read, all to write"
  };
  using Shards = std::array<Shard, kShards>;

  class AllLocked {
   public:
    explicit AllLocked(const Shards& shards) : shards_(shards) {
      for (const Shard& shard : shards_) shard.mutex.lock();
    }
    ~AllLocked() {
      for (const Shard& shard : shards_) shard.mutex.unlock();
    }
    AllLocked(const AllLocked&) = delete;
    AllLocked& operator=(const AllLocked&) = delete;

   private:
    const Shards& shards_;
  };

  Shards shards_;
  T value_{};
};

}  // namespace pintle::base
