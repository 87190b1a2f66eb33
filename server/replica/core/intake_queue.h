// IntakeQueue: requests on their way from the I/O threads to the main loop. Each thread has a queue
// and a lock of its own (base/counters.h), which only the loop also takes, once per turn.
//
// A thread's items keep their order. Bound: the owner's.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/counters.h"
#include "base/mutex.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {

enum class Intake : uint8_t {
  kFirst,  // the loop must be woken
  kJoined,
  kFull,
  kClosed,
};

inline bool IsRejected(Intake result) { return result >= Intake::kFull; }
inline absl::Status ErrOfRejected(Intake result) {
  return result == Intake::kFull ? ErrTooManyRequests() : ErrStopped();
}

template <typename T>
class IntakeQueue {
 public:
  // Any thread. After Close, it leaves `item` as it is.
  Intake Push(T& item) {
    const size_t index = base::ThreadShard();
    Shard& shard = shards_[index];
    {
      const base::MutexLock lock(shard.mutex);
      if (closed_.load(std::memory_order_relaxed)) return Intake::kClosed;
      shard.items.push_back(std::move(item));
      if (shard.items.size() > 1) return Intake::kJoined;
    }
    return filled_.fetch_or(1U << index) == 0 ? Intake::kFirst : Intake::kJoined;
  }

  // The consumer's. `take` gets each item, without a lock held.
  template <typename Take>
  void Drain(const Take& take) {
    DrainShards(filled_.exchange(0), take);
  }
  template <typename Take>
  void Close(const Take& take) {
    closed_ = true;
    DrainShards((1U << base::kShards) - 1, take);
  }

 private:
  struct alignas(64) Shard {
    base::Mutex mutex;
    std::vector<T> items ABSL_GUARDED_BY(mutex);
  };

  template <typename Take>
  void DrainShards(unsigned shards, const Take& take) {
    constexpr size_t kMaxKeptItems = 2048;
    for (; shards != 0; shards &= shards - 1) {
      Shard& shard = shards_[static_cast<size_t>(std::countr_zero(shards))];
      {
        const base::MutexLock lock(shard.mutex);
        taken_.swap(shard.items);
      }
      for (T& item : taken_) take(item);
      taken_.clear();
      if (taken_.capacity() > kMaxKeptItems) taken_.shrink_to_fit();
    }
  }

  std::array<Shard, base::kShards> shards_;
  std::atomic<unsigned> filled_ = 0;  // bit i: shards_[i] has items
  std::atomic<bool> closed_ = false;
  std::vector<T> taken_;
};

}  // namespace pintle::server::replica
