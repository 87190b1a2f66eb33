// WorkerThreads: for what takes longer than those may wait who share an I/O thread: passwords,
// reads of many keys, and the history of watches.
//
// Owner: Service, one for each kind of work, so that none waits for the other. Threads begin with
// the first work. Limit: `max_waiting`.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "net/io/executor.h"

namespace pintle::server::etcd {

class WorkerThreads {
 public:
  static constexpr size_t kMostWaiting = 1000;

  // 0 threads: work is done where it is given.
  explicit WorkerThreads(int threads, size_t max_waiting = kMostWaiting)
      : threads_wanted_(threads), max_waiting_(max_waiting) {}
  ~WorkerThreads() { Stop(); }

  // False: too many wait, or it has stopped; `work` is dropped.
  // An exception in it is handled by `request`, the executor of the call that it serves.
  bool Do(net::Executor& request, absl::AnyInvocable<void()> work);
  // What is under way is finished, what waits is dropped.
  void Stop();

 private:
  void Run();

  const int threads_wanted_;
  const size_t max_waiting_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<absl::AnyInvocable<void()>> waiting_;
  std::vector<std::thread> threads_;
  bool stopped_ = false;
};

}  // namespace pintle::server::etcd
