// RequestTimer: where the time of one request goes. Waits may overlap. Those for the same cause, as
// the deletions of a collection, then count once; those for two webhooks count for each. Threads:
// any.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "base/mutex.h"
#include "server/replica/delays.h"

namespace pintle::server::activity {

using Clock = std::chrono::steady_clock;
using Nanoseconds = std::chrono::nanoseconds;

enum class Cause : uint8_t {
  kProcessing,  // what is left when all waits are taken away
  kQueue,       // for a seat, a lock, a worker or its thread
  kCluster,     // a read index or a commit; reported as the next three
  kQuorum,
  kDisk,
  kApply,
  kRead,
  kIndex,
  kAuthentication,
  kPassword,
  kWebhook,
  kKms,
  kAggregatedApi,
  kClient,  // it does not read its responses, or the memory for responses is used up
};

struct TimeShare {
  std::string Label() const;  // "webhook scanner.example.com"

  Cause cause;
  std::string name;  // of the webhook or API
  Nanoseconds time;
};
using TimeShares = std::vector<TimeShare>;

// Divides a wait for the cluster by what this member's disk and apply were doing meanwhile.
void AddClusterWait(const replica::Delays& delays, Clock::time_point from, Clock::time_point to,
                    TimeShares& shares);
void AddShare(TimeShares& shares, Cause cause, Nanoseconds time, std::string_view name = {});

class RequestTimer {
 public:
  explicit RequestTimer(const replica::Delays& delays) : delays_(delays) {}

  // Returns the number for End.
  uint32_t Begin(Cause cause, std::string_view name = {});
  // From `resumed` until now, the request has waited for its thread.
  void End(uint32_t number, Clock::time_point resumed);

  // Waits that have not ended count until `now`.
  Nanoseconds TimeInQueues(Clock::time_point now);
  TimeShares Finish(Clock::time_point begun, Clock::time_point now);

 private:
  struct OpenWait {
    uint32_t number;
    Cause cause;
    Clock::time_point begun;
    std::string name;
  };

  // `wait` is no longer in open_.
  void Account(const OpenWait& wait, Clock::time_point resumed, Clock::time_point now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const replica::Delays& delays_;
  base::Mutex mutex_;
  uint32_t waits_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::InlinedVector<OpenWait, 1> open_ ABSL_GUARDED_BY(mutex_);
  TimeShares shares_ ABSL_GUARDED_BY(mutex_);
  // The sums of the short waits, which need no allocation.
  Nanoseconds queued_ ABSL_GUARDED_BY(mutex_){}, in_cluster_ ABSL_GUARDED_BY(mutex_){};
  // How long at least one wait was open, and since when one is.
  Nanoseconds waited_ ABSL_GUARDED_BY(mutex_){};
  Clock::time_point waiting_since_ ABSL_GUARDED_BY(mutex_);
  Clock::time_point queued_until_ ABSL_GUARDED_BY(mutex_);  // for its thread
};

}  // namespace pintle::server::activity
