// CpuMeter: whom the time of a step on an event loop is charged to. Threads: any.
#pragma once

#include <chrono>

namespace pintle::net {

class CpuMeter {
 public:
  virtual ~CpuMeter() = default;
  virtual void Add(std::chrono::nanoseconds used) = 0;
};

// Charges this thread's time until it is destroyed, except what steps inside it charge.
//
// Reading a thread's CPU time is a system call, so a short step counts by the clock. A long one may
// have been preempted or blocked, and counts at most what the thread has really used.
class CpuStep {
 public:
  explicit CpuStep(CpuMeter& meter);
  ~CpuStep();
  CpuStep(const CpuStep&) = delete;
  CpuStep& operator=(const CpuStep&) = delete;

 private:
  void Start();
  void Stop();

  CpuMeter& meter_;
  CpuStep* const outer_;
  std::chrono::steady_clock::time_point started_;
};

}  // namespace pintle::net
