// Seats: how many requests of each priority level run at once, and which one is next.
//
// A level always gets its own seats, and borrows those that other levels lend and do not use at the
// moment. Within a level every flow has a queue, and they are served round-robin. A request that
// waits for something outside the member is paused: its seats go to other flows, but it still
// counts toward its own flow's limit. Threads: any. Reason: docs/decisions/0023-flow-control.md.
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "base/mutex.h"

namespace pintle::server::kube {

struct LevelLimits {
  bool is_exempt = false;
  int64_t nominal = 0;
  int64_t lendable = 0;    // of the nominal seats
  int64_t borrowable = 0;  // beyond them
  // Waiting requests; all 0: it rejects instead.
  int64_t queued_per_flow = 0;
  int64_t queued_in_all = 0;
  int64_t queued_when_full = 0;  // per flow, so that other flows cannot lock it out
};

class Seats {
  struct Level;
  struct Flow;

 public:
  // Runs outside the lock, on the thread that has freed the seat. It must only post.
  using OnSeated = absl::AnyInvocable<void()>;

  // One request's place. It must have left before it is destroyed.
  class Claim {
    friend class Seats;
    int64_t seats() const { return is_seated_ && pauses_ == 0 ? width_ : 0; }

    std::shared_ptr<Level> level_;  // null: it has not entered, or has left
    Flow* flow_ = nullptr;
    bool is_seated_ = false;
    int64_t width_ = 1;
    int pauses_ = 0;
    std::list<std::pair<Claim*, OnSeated>>::iterator place_;  // while it is queued
  };

  // Requests of a level that is gone are served by its last limits.
  void Configure(const std::map<std::string, LevelLimits>& levels);

  enum class Outcome { kSeated, kQueued, kQueueFull, kConcurrencyLimit };
  // `on_seated` is taken, and called later, only for kQueued.
  Outcome Enter(Claim& claim, const std::string& level, const std::string& flow,
                OnSeated& on_seated);
  // False: it is not queued.
  bool Cancel(Claim& claim);
  // Never waits, and may overdraw the level: the next requests wait instead. Returns by how much
  // the claim's seats have changed.
  int64_t Adjust(Claim& claim, int more_pauses, int64_t more_width);
  // Not while it is queued. Returns the seats that it had.
  int64_t Leave(Claim& claim);
  // For a shutdown.
  void DropWaiting();

 private:
  struct Flow {
    std::string name;
    std::list<std::pair<Claim*, OnSeated>> queue;
    int64_t running = 0;  // with those that are paused
    bool is_listed = false;
  };
  struct Level {
    LevelLimits limits;
    bool is_configured = false;
    int64_t used = 0;
    int64_t queued = 0;
    absl::node_hash_map<std::string, Flow> flows;
    std::deque<Flow*> ready;  // they may have a request that waits only for a seat
  };
  using Woken = std::vector<OnSeated>;

  // None is static: clang cannot tie a Level's, Flow's or Claim's fields to the mutex, only these.
  bool HasFreeSeat(const Level& level) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsAtLimit(const Level& level, const Flow& flow) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Seat(Claim& claim) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Review(Level& level, Flow& flow) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void SeatNext(Level& level, Woken& woken) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Woken Dispatch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  base::Mutex mutex_;
  std::map<std::string, std::shared_ptr<Level>> levels_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
