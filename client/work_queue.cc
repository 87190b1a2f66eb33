#include "client/work_queue.h"

#include <algorithm>
#include <utility>

#include "net/io/guarded_executor.h"

namespace pintle::client {

WorkQueue::WorkQueue(Loop& loop, WorkQueueOptions options, std::function<void()> on_ready,
                     std::function<void()> on_overflow)
    : loop_(loop),
      options_(options),
      on_ready_(std::move(on_ready)),
      on_overflow_(std::move(on_overflow)) {}

void WorkQueue::Ready() {
  if (ready_posted_ || queue_.empty()) return;
  ready_posted_ = true;
  std::weak_ptr<bool> alive = alive_;
  loop_.executor.Post([this, alive] {
    if (alive.expired()) return;
    ready_posted_ = false;
    on_ready_();
  });
}

void WorkQueue::Push(const std::string& key) {
  int64_t priority = 0;
  if (priority_) net::InvokeGuarded("a priority function", [&] { priority = priority_(key); });
  queue_.emplace(priority, key);
  loop_.metrics.Gauge("workqueue_depth", labels_) = static_cast<double>(queue_.size());
  Ready();
}

void WorkQueue::Add(const std::string& key) {
  if (dirty_.contains(key)) return;
  if (dirty_.size() >= options_.max_keys) {
    overflowed_ = true;
    return;
  }
  dirty_.emplace(key, loop_.monotonic_now());
  ++loop_.metrics.Counter("workqueue_adds_total", labels_);
  if (!processing_.contains(key)) Push(key);
}

void WorkQueue::AddAfter(const std::string& key, absl::Duration delay) {
  if (delay <= absl::ZeroDuration()) return Add(key);
  const absl::Time when = loop_.monotonic_now() + delay;
  const auto found = delayed_.find(key);
  if (found != delayed_.end()) {
    if (found->second <= when) return;
    by_time_.erase({found->second, key});
    found->second = when;
  } else if (delayed_.size() >= options_.max_keys) {
    overflowed_ = true;
    return;
  } else {
    delayed_.emplace(key, when);
  }
  by_time_.emplace(when, key);
  ArmTimer();
}

void WorkQueue::AddRateLimited(const std::string& key) {
  ++loop_.metrics.Counter("workqueue_retries_total", labels_);
  const int failures = failures_[key]++;
  absl::Duration delay = options_.max_delay;
  if (failures < 30) {
    delay = std::min(delay, options_.base_delay * static_cast<double>(uint64_t{1} << failures));
  }
  AddAfter(key, delay);
}

int WorkQueue::failures(const std::string& key) const {
  const auto found = failures_.find(key);
  return found == failures_.end() ? 0 : found->second;
}

std::optional<std::string> WorkQueue::Get() {
  if (queue_.empty()) return std::nullopt;
  std::string key = std::move(queue_.extract(queue_.begin()).mapped());
  loop_.metrics.Gauge("workqueue_depth", labels_) = static_cast<double>(queue_.size());
  if (const auto added = dirty_.extract(key))
    loop_.metrics.Observe("workqueue_queue_duration_seconds", labels_,
                          loop_.monotonic_now() - added.mapped());
  processing_.insert(key);
  if (overflowed_ && dirty_.size() <= options_.max_keys / 2) {
    overflowed_ = false;
    net::InvokeGuarded("an overflow callback", on_overflow_);
  }
  return key;
}

void WorkQueue::Done(const std::string& key) {
  processing_.erase(key);
  if (dirty_.contains(key)) Push(key);
}

void WorkQueue::ArmTimer() {
  if (by_time_.empty() || by_time_.begin()->first >= armed_for_) return;
  armed_for_ = by_time_.begin()->first;
  timer_ = loop_.After(std::max(armed_for_ - loop_.monotonic_now(), absl::ZeroDuration()),
                       [this] { OnTimer(); });
}

void WorkQueue::OnTimer() {
  armed_for_ = absl::InfiniteFuture();
  const absl::Time now = loop_.monotonic_now();
  while (!by_time_.empty() && by_time_.begin()->first <= now) {
    const std::string key = by_time_.begin()->second;
    by_time_.erase(by_time_.begin());
    delayed_.erase(key);
    Add(key);
  }
  ArmTimer();
}

}  // namespace pintle::client
