// CpuHistory: the recent CPU time of one user, or of one namespace's ServiceAccounts. Threads: any.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "net/io/cpu_meter.h"

namespace pintle::server::kube {

class CpuHistory final : public net::CpuMeter {
 public:
  using Clock = std::chrono::steady_clock;

  explicit CpuHistory(std::string owner) : owner_(std::move(owner)) {}

  // For a step on an I/O thread.
  void Add(std::chrono::nanoseconds used) override { AddAt(Clock::now(), used); }
  void AddAt(Clock::time_point now, std::chrono::nanoseconds used, bool is_on_worker = false);
  // For steps on a worker, where a long one is expected.
  net::CpuMeter& worker_meter() { return worker_meter_; }

  // It has used more than a quarter of a core for a while, or has long steps.
  bool IsHeavy(Clock::time_point now = Clock::now()) const;
  // One of its steps has recently kept an I/O thread from its other clients.
  bool HasLongSteps(Clock::time_point now = Clock::now()) const;
  // Nothing is lost by forgetting it.
  bool IsIdle(Clock::time_point now = Clock::now()) const;

 private:
  struct WorkerMeter final : net::CpuMeter {
    explicit WorkerMeter(CpuHistory& own) : history(own) {}
    void Add(std::chrono::nanoseconds used) override {
      history.AddAt(Clock::now(), used, /*is_on_worker=*/true);
    }

    CpuHistory& history;
  };

  WorkerMeter worker_meter_{*this};
  const std::string owner_;
  mutable base::Mutex mutex_;
  Clock::time_point paid_at_
      ABSL_GUARDED_BY(mutex_);  // when its allowance will have covered what it has used
  Clock::time_point long_steps_until_ ABSL_GUARDED_BY(mutex_), quiet_until_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
