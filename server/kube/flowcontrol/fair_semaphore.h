// FairSemaphore: an asynchronous semaphore whose waiters are served round-robin by user.
//
// With a capacity of one it is a lock. Threads: any; `go` runs on the executor that was given.
// Limits: kMaxWaiting, and kMaxWaitingPerUser of them with the same name.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "base/mutex.h"
#include "net/io/executor.h"

namespace pintle::server::kube {

class FairSemaphore {
 public:
  static constexpr size_t kMaxWaiting = 4000;
  static constexpr size_t kMaxWaitingPerUser = 1000;

  FairSemaphore() = default;
  explicit FairSemaphore(size_t capacity) : capacity_(capacity) {}

  class Permit {
   public:
    Permit(FairSemaphore& semaphore, size_t weight) : semaphore_(semaphore), weight_(weight) {}
    ~Permit() { semaphore_.Release(weight_); }
    Permit(const Permit&) = delete;
    Permit& operator=(const Permit&) = delete;

   private:
    FairSemaphore& semaphore_;
    const size_t weight_;
  };
  using PermitPtr = std::unique_ptr<Permit>;

  // Runs `go` later. A weight above the capacity runs alone. False: too many wait.
  [[nodiscard]] bool Acquire(net::Executor& executor, const std::string& user, size_t weight,
                             absl::AnyInvocable<void(PermitPtr)> go);
  // For a shutdown: destroys the waiting work without running it.
  void DropWaiting();

 private:
  struct Waiter {
    net::Executor* executor;
    size_t weight;
    absl::AnyInvocable<void(PermitPtr)> go;
  };
  using Queues = std::map<std::string, std::deque<Waiter>>;

  bool Fits(size_t weight) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return used_ == 0 || used_ + weight <= capacity_;
  }
  void Release(size_t weight);
  void Grant(Waiter waiter);

  const size_t capacity_ = 1;
  base::Mutex mutex_;
  size_t used_ ABSL_GUARDED_BY(mutex_) = 0;
  size_t waiting_ ABSL_GUARDED_BY(mutex_) = 0;
  Queues queues_ ABSL_GUARDED_BY(mutex_);                       // none is empty
  std::deque<Queues::iterator> order_ ABSL_GUARDED_BY(mutex_);  // whose queue is next
};

}  // namespace pintle::server::kube
