#include "server/kube/flowcontrol/fair_semaphore.h"

#include <utility>
#include <vector>

namespace pintle::server::kube {

bool FairSemaphore::Acquire(net::Executor& executor, const std::string& user, size_t weight,
                            absl::AnyInvocable<void(PermitPtr)> go) {
  Waiter waiter{&executor, weight, std::move(go)};
  {
    const base::MutexLock lock(mutex_);
    if (waiting_ > 0 || !Fits(weight)) {
      if (waiting_ == kMaxWaiting) return false;
      const auto [queue, is_new] = queues_.try_emplace(user);
      if (queue->second.size() == kMaxWaitingPerUser) return false;
      if (is_new) order_.push_back(queue);
      queue->second.push_back(std::move(waiter));
      ++waiting_;
      return true;
    }
    used_ += weight;
  }
  Grant(std::move(waiter));
  return true;
}

void FairSemaphore::DropWaiting() {
  Queues dropped;  // outlives the lock: waiting work may hold permits
  const base::MutexLock lock(mutex_);
  dropped.swap(queues_);
  order_.clear();
  waiting_ = 0;
}

void FairSemaphore::Release(size_t weight) {
  std::vector<Waiter> granted;
  {
    const base::MutexLock lock(mutex_);
    used_ -= weight;
    while (waiting_ > 0 && Fits(order_.front()->second.front().weight)) {
      const auto queue = order_.front();
      order_.pop_front();
      granted.push_back(std::move(queue->second.front()));
      queue->second.pop_front();
      used_ += granted.back().weight;
      --waiting_;
      if (queue->second.empty()) {
        queues_.erase(queue);
      } else {
        order_.push_back(queue);
      }
    }
  }
  for (Waiter& waiter : granted) Grant(std::move(waiter));
}

void FairSemaphore::Grant(Waiter waiter) {
  waiter.executor->Post([go = std::move(waiter.go),
                         permit = std::make_unique<Permit>(*this, waiter.weight)]() mutable {
    go(std::move(permit));
  });
}

}  // namespace pintle::server::kube
