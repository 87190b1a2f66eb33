#include "server/kube/flowcontrol/last_queue.h"

#include <utility>

namespace pintle::server::kube {

void LastQueue::Add(net::Executor& executor, const void* user, absl::AnyInvocable<void()> step) {
  ++total_;
  net::Executor& loop = executor.loop();
  const base::MutexLock lock(mutex_);
  Lane& lane = lanes_[&loop];
  std::deque<Step>& steps = lane.steps[user];
  if (steps.empty()) lane.order.push_back(user);
  steps.push_back({executor.Share(), std::move(step)});
  if (!std::exchange(lane.is_scheduled, true))
    loop.Post([this, &loop, &lane] { RunSlice(loop, lane); });
}

std::optional<LastQueue::Step> LastQueue::Take(Lane& lane) {
  const base::MutexLock lock(mutex_);
  lane.is_scheduled = !lane.order.empty();
  if (!lane.is_scheduled) return std::nullopt;
  const auto steps = lane.steps.find(lane.order.front());
  lane.order.pop_front();
  Step step = std::move(steps->second.front());
  steps->second.pop_front();
  if (steps->second.empty()) {
    lane.steps.erase(steps);
  } else {
    lane.order.push_back(steps->first);
  }
  return step;
}

void LastQueue::RunSlice(net::Executor& loop, Lane& lane) {
  constexpr std::chrono::milliseconds kSlice(2), kLongSlice(10);
  const auto start = std::chrono::steady_clock::now();
  std::chrono::nanoseconds elapsed{};
  for (; elapsed < kSlice; elapsed = std::chrono::steady_clock::now() - start) {
    std::optional<Step> step = Take(lane);
    if (!step) return;
    step->executor->Invoke([&step] { step->run(); });
  }
  const auto next = [this, &loop, &lane] { RunSlice(loop, lane); };
  if (elapsed < kLongSlice) return loop.Post(next);
  lane.rest = loop.After(absl::FromChrono(elapsed), next);
}

void LastQueue::DropWaiting() {
  std::map<net::Executor*, Lane> dropped;  // outlives the lock
  const base::MutexLock lock(mutex_);
  dropped.swap(lanes_);
}

}  // namespace pintle::server::kube
