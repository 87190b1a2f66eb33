// Phases: the ways in which a Fleet is driven. Each call blocks until the phase's requests have
// been answered and their events have arrived, or until the timeout, and returns its Tally as JSON.
//
// Thread: any but the executor's. After a phase that reports "unfinished" requests, start no other.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "bench/kubelets/fleet.h"

namespace pintle::bench {

// Per second, except the periods.
struct SteadyLoad {
  double lease_period_seconds = 10;
  double node_status_period_seconds = 60;
  double pod_changes = 100;
  double lists = 20;
  // Of the full workload.
  double token_uses = 100;
  double slice_changes = 1;
};

class Phases {
 public:
  // `timeout`: how long a phase waits without progress.
  Phases(net::Executor& executor, Fleet& fleet, absl::Duration timeout);

  // `what`: namespaces, roles, apps, nodes, pods, tokens or watches.
  absl::StatusOr<std::string> Add(const std::string& what, int concurrency);
  std::string StopWatches();
  // Open loop: requests are sent when they are due, whether or not earlier ones were answered.
  // With an infinite `duration`, until `wait` returns.
  std::string Steady(const SteadyLoad& load, absl::Duration duration,
                     const std::function<void()>& wait);
  // Closed loop: one kind of operation as fast as it is answered, until either limit.
  absl::StatusOr<std::string> Burst(const std::string& operation, absl::Duration duration,
                                    int64_t max_count);

 private:
  using Operation = void (Fleet::*)(absl::Time, Fleet::Done);
  // Starts step number `index`, or returns false if there is none.
  using Step = std::function<bool(int64_t index, Fleet::Done)>;
  struct Pacer;
  struct Workers;

  std::string RunClosedLoop(int concurrency, Step step);
  static void Work(const std::shared_ptr<Workers>& workers);
  void Pace(Pacer& pacer);
  std::string Finish();
  void OnLoop(const std::function<void()>& work);

  net::Executor& executor_;
  Fleet& fleet_;
  const absl::Duration timeout_;
};

}  // namespace pintle::bench
