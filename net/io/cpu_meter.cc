#include "net/io/cpu_meter.h"

#include <algorithm>
#include <ctime>
#include <utility>

namespace pintle::net {
namespace {

// A long step is overcharged by at most this.
constexpr std::chrono::milliseconds kSampleAge(1);

struct ThreadSteps {
  CpuStep* current = nullptr;
  std::chrono::steady_clock::time_point sampled_at;
  std::chrono::nanoseconds cpu_time{};

  // Returns the CPU time since the last sample.
  std::chrono::nanoseconds Sample(std::chrono::steady_clock::time_point now) {
    timespec used{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    sampled_at = now;
    const auto total = std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
    return total - std::exchange(cpu_time, total);
  }
};

thread_local ThreadSteps thread_steps;

}  // namespace

CpuStep::CpuStep(CpuMeter& meter)
    : meter_(meter), outer_(std::exchange(thread_steps.current, this)) {
  if (outer_ != nullptr) outer_->Stop();
  Start();
}

CpuStep::~CpuStep() {
  Stop();
  thread_steps.current = outer_;
  if (outer_ != nullptr) outer_->Start();
}

void CpuStep::Start() {
  started_ = std::chrono::steady_clock::now();
  if (started_ - thread_steps.sampled_at > kSampleAge) thread_steps.Sample(started_);
}

void CpuStep::Stop() {
  const auto now = std::chrono::steady_clock::now();
  const std::chrono::nanoseconds elapsed = now - started_;
  meter_.Add(elapsed > kSampleAge ? std::min(elapsed, thread_steps.Sample(now)) : elapsed);
}

}  // namespace pintle::net
