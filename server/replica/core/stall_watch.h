// StallWatch: notices that the log or the store has work that does not advance, and logs it. It
// samples once per tick and proposes nothing, so an idle member never counts as stalled.
//
// Threads: any.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "server/replica/write_progress.h"

namespace pintle::server::replica {

class StallWatch {
 public:
  struct Sample {
    LogPosition last{};
    LogPosition committed{};
    uint64_t synced_index = 0;
    bool has_leader = false;
    // Numbers that change with each operation; nullopt: none is under way.
    std::optional<uint64_t> log_sync{};
    std::optional<uint64_t> store_write{};
  };
  void Observe(const Sample& sample, absl::Time now);
  WriteProgress progress() const;

 private:
  class Wait {
   public:
    // For how long `awaited` has been the same.
    absl::Duration Observe(std::optional<uint64_t> awaited, absl::Time now);

   private:
    std::optional<uint64_t> awaited_;
    absl::Time since_;
  };

  mutable base::Mutex mutex_;
  Wait sync_ ABSL_GUARDED_BY(mutex_);
  Wait commit_ ABSL_GUARDED_BY(mutex_);
  Wait store_ ABSL_GUARDED_BY(mutex_);
  WriteProgress progress_ ABSL_GUARDED_BY(mutex_);
  std::optional<uint64_t> stalled_at_index_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica
