// DialLimiter: lets a few informers at a time start a list or a watch.
//
// Each may need a new connection. A thousand TLS handshakes at once, at the start or after a
// failover, time out together on a busy machine and take the Lease renewal with them. A permit
// lapses after kMaxHold, so requests that hang only slow the others down. Thread: the Loop's.
// Bound: one waiting permit per informer.
#pragma once

#include <deque>
#include <memory>
#include <set>

#include "client/loop.h"

namespace pintle::client {

class DialLimiter {
 public:
  static constexpr size_t kMaxActive = 16;
  static constexpr absl::Duration kMaxHold = absl::Seconds(1);

  // Destroying it returns it, or cancels the wait. It must not outlive the limiter.
  class Permit {
   public:
    Permit(DialLimiter& limiter, absl::AnyInvocable<void()> start)
        : limiter_(limiter), start_(std::move(start)) {}
    ~Permit() { limiter_.Release(this); }
    Permit(const Permit&) = delete;
    Permit& operator=(const Permit&) = delete;

   private:
    friend class DialLimiter;
    DialLimiter& limiter_;
    absl::AnyInvocable<void()> start_;
    Loop::Timer granted_;
    Loop::Timer lapse_;
  };

  explicit DialLimiter(Loop& loop) : loop_(loop) {}

  // `start` runs from the loop, in the order of the calls.
  [[nodiscard]] std::unique_ptr<Permit> Acquire(absl::AnyInvocable<void()> start);

 private:
  void Release(Permit* permit);
  void Grant();

  Loop& loop_;
  std::deque<Permit*> waiting_;
  std::set<Permit*> active_;
};

}  // namespace pintle::client
