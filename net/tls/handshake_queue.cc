#include "net/tls/handshake_queue.h"

#include <utility>

namespace pintle::net {

void HandshakeQueue::Add(std::weak_ptr<void> connection, Executor& loop, Step step) {
  const std::lock_guard lock(mutex_);
  waiting_.push_back({std::move(connection), &loop, std::move(step)});
  StartSteps();
}

void HandshakeQueue::StartSteps() {
  while (!waiting_.empty() && waiting_.front().connection.expired()) waiting_.pop_front();
  while (running_ < kMaxStepsAhead && !waiting_.empty()) {
    takes_newest_ = !takes_newest_;
    Entry entry = std::move(takes_newest_ ? waiting_.back() : waiting_.front());
    takes_newest_ ? waiting_.pop_back() : waiting_.pop_front();
    ++running_;
    worker_.Post([self = shared_from_this(), entry = std::move(entry)]() mutable {
      self->Run(std::move(entry));
    });
  }
}

void HandshakeQueue::Run(Entry entry) {
  if (entry.connection.expired()) return EndStep();
  entry.loop->Post([self = shared_from_this(), finish = entry.step()]() mutable {
    finish();
    self->EndStep();
  });
}

void HandshakeQueue::EndStep() {
  const std::lock_guard lock(mutex_);
  --running_;
  StartSteps();
}

}  // namespace pintle::net
