#include "server/kube/flowcontrol/cpu_history.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "base/log.h"
#include "net/io/few_per_second.h"

namespace pintle::server::kube {
namespace {

constexpr int kCoreFraction = 4;
constexpr std::chrono::seconds kAllowedDebt(1), kMaxDebt(30);
constexpr std::chrono::milliseconds kLongStep(20);
constexpr std::chrono::seconds kLongStepMemory(10);
constexpr std::chrono::minutes kBetweenLogLines(10);
constexpr size_t kMaxLoggedOwnerBytes = 256;

}  // namespace

void CpuHistory::AddAt(Clock::time_point now, std::chrono::nanoseconds used, bool is_on_worker) {
  {
    const base::MutexLock lock(mutex_);
    paid_at_ = std::min(std::max(paid_at_, now) + kCoreFraction * used, now + kMaxDebt);
    if (used >= kLongStep && !is_on_worker) long_steps_until_ = now + kLongStepMemory;
    if (paid_at_ <= now + kAllowedDebt || now < quiet_until_) return;
    quiet_until_ = now + kBetweenLogLines;
  }
  static net::FewPerSecond log_lines;
  if (log_lines.Take()) {
    base::LogInfo("the API requests of {} use much CPU time, and may queue behind all others",
                  absl::Utf8SafeCHexEscape(owner_.substr(0, kMaxLoggedOwnerBytes)));
  }
}

bool CpuHistory::IsHeavy(Clock::time_point now) const {
  const base::MutexLock lock(mutex_);
  return paid_at_ > now + kAllowedDebt || now < long_steps_until_;
}

bool CpuHistory::HasLongSteps(Clock::time_point now) const {
  const base::MutexLock lock(mutex_);
  return now < long_steps_until_;
}

bool CpuHistory::IsIdle(Clock::time_point now) const {
  const base::MutexLock lock(mutex_);
  return now >= std::max(paid_at_, long_steps_until_);
}

}  // namespace pintle::server::kube
