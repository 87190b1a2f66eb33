// ApplyTimer: times entries for etcd_server_apply_duration_seconds.
//
// Reading the clock twice would be a tenth of a put. So a run of writes to single keys is timed as
// a whole, and each counts with the mean. Other entries are timed singly. Thread: apply.
#pragma once

#include <cstdint>

#include "absl/time/time.h"
#include "server/replica/clock.h"
#include "server/replica/counters.h"

namespace pintle::server::replica {

class ApplyTimer {
 public:
  ApplyTimer(const Clock& clock, MemberCounters& counters) : clock_(clock), counters_(counters) {}

  void Begin(RequestKind kind, bool single_key) {
    if (kind != kind_ || !single_key || !single_keys_ || count_ == kMaxRun) Flush();
    single_keys_ = single_key;
    if (count_++ == 0) start_ = clock_.Now();
    kind_ = kind;
  }
  void Failed() { ++failed_; }
  // Ends the run, and returns how long it took.
  absl::Duration Flush() {
    if (count_ == 0) return absl::ZeroDuration();
    const absl::Duration took = clock_.Now() - start_;
    const double mean = absl::ToDoubleSeconds(took) / static_cast<double>(count_);
    if (failed_ < count_) counters_.applies.Observe(kind_, true, mean, count_ - failed_);
    if (failed_ > 0) counters_.applies.Observe(kind_, false, mean, failed_);
    if (took > kSlowApply) counters_.slow_applies.Add();
    count_ = failed_ = 0;
    return took;
  }

 private:
  static constexpr uint64_t kMaxRun = 64;
  // The default of etcd's --warning-apply-duration.
  static constexpr absl::Duration kSlowApply = absl::Milliseconds(100);

  const Clock& clock_;
  MemberCounters& counters_;
  RequestKind kind_{};
  bool single_keys_ = false;
  absl::Time start_;
  uint64_t count_ = 0;
  uint64_t failed_ = 0;
};

}  // namespace pintle::server::replica
