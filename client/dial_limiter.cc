#include "client/dial_limiter.h"

#include <utility>

namespace pintle::client {

std::unique_ptr<DialLimiter::Permit> DialLimiter::Acquire(absl::AnyInvocable<void()> start) {
  auto permit = std::make_unique<Permit>(*this, std::move(start));
  waiting_.push_back(permit.get());
  Grant();
  return permit;
}

void DialLimiter::Release(Permit* permit) {
  if (active_.erase(permit) == 0) std::erase(waiting_, permit);
  Grant();
}

void DialLimiter::Grant() {
  for (; active_.size() < kMaxActive && !waiting_.empty(); waiting_.pop_front()) {
    Permit* permit = waiting_.front();
    active_.insert(permit);
    permit->granted_ = loop_.After(absl::ZeroDuration(), std::move(permit->start_));
    permit->lapse_ = loop_.After(kMaxHold, [this, permit] { Release(permit); });
  }
}

}  // namespace pintle::client
