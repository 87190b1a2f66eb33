#include "server/etcd/worker_threads.h"

#include <utility>

namespace pintle::server::etcd {

bool WorkerThreads::Do(net::Executor& request, absl::AnyInvocable<void()> work) {
  if (threads_wanted_ == 0) {
    work();
    return true;
  }
  std::unique_lock lock(mutex_);
  if (stopped_ || waiting_.size() >= max_waiting_) return false;
  while (static_cast<int>(threads_.size()) < threads_wanted_)
    threads_.emplace_back([this] { Run(); });
  waiting_.emplace_back([request = request.Share(), work = std::move(work)]() mutable {
    request->Invoke([&work] { work(); });
  });
  lock.unlock();  // or the worker would wake up only to wait for it
  wake_.notify_one();
  return true;
}

void WorkerThreads::Stop() {
  std::vector<std::thread> threads;
  std::deque<absl::AnyInvocable<void()>> dropped;
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    std::swap(threads, threads_);
    std::swap(dropped, waiting_);
  }
  wake_.notify_all();
  for (std::thread& thread : threads) thread.join();
}

void WorkerThreads::Run() {
  std::unique_lock lock(mutex_);
  while (true) {
    wake_.wait(lock, [this] { return stopped_ || !waiting_.empty(); });
    if (stopped_) return;
    absl::AnyInvocable<void()> work = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    work();
    work = nullptr;
    lock.lock();
  }
}

}  // namespace pintle::server::etcd
