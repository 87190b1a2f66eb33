#include "net/io/upload_queue.h"

#include <iterator>

namespace pintle::net {

UploadQueue::Ticket::Ticket(UploadQueue& queue, size_t bytes) : queue_(queue), bytes_(bytes) {
  queue_.Enter(*this);
}

UploadQueue::Ticket::~Ticket() { queue_.Leave(*this); }

size_t UploadQueue::reserved_bytes() const {
  const base::MutexLock lock(mutex_);
  return reserved_bytes_;
}

std::shared_ptr<void> UploadQueue::TakeLargeWindow() {
  const base::MutexLock lock(mutex_);
  if ((large_windows_ + 1) * kLargeWindowBytes > limit_bytes_) return nullptr;
  ++large_windows_;
  return {this, [](UploadQueue* queue) {
            const base::MutexLock returning(queue->mutex_);
            --queue->large_windows_;
          }};
}

bool UploadQueue::has_waiters() const {
  const base::MutexLock lock(mutex_);
  return !waiting_.empty();
}

void UploadQueue::Enter(Ticket& ticket) {
  const base::MutexLock lock(mutex_);
  ticket.place_ = waiting_.insert(waiting_.end(), &ticket);
  Admit();
}

void UploadQueue::Leave(Ticket& ticket) {
  const base::MutexLock lock(mutex_);
  if (ticket.admitted()) {
    reserved_bytes_ -= ticket.bytes_;
  } else {
    waiting_.erase(ticket.place_);
  }
  // Clients tend to stall together, and each takes seconds to detect. The newest waiter is the most
  // likely to be alive, so it gets every other place that a stalled one frees.
  if (ticket.stalled_ && stalls_++ % 2 == 0 && !waiting_.empty()) {
    waiting_.splice(waiting_.begin(), waiting_, std::prev(waiting_.end()));
  }
  Admit();
}

void UploadQueue::Admit() {
  while (!waiting_.empty()) {
    Ticket& next = *waiting_.front();
    if (reserved_bytes_ > 0 && reserved_bytes_ + next.bytes_ > limit_bytes_) return;
    waiting_.pop_front();
    reserved_bytes_ += next.bytes_;
    next.admitted_.store(true, std::memory_order_relaxed);
  }
}

}  // namespace pintle::net
