// EventQueue: virtual time. What is to happen lies in a queue by time; running an event is the only
// thing that makes time pass. Events of the same moment run in the order in which they were added.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "server/replica/clock.h"

namespace pintle::sim {

class EventQueue {
 public:
  using Action = std::function<void()>;

  absl::Duration now() const { return now_; }

  void After(absl::Duration delay, Action action) {
    size_t place = actions_.size();
    if (free_.empty()) {
      actions_.push_back(std::move(action));
    } else {
      place = free_.back();
      free_.pop_back();
      actions_[place] = std::move(action);
    }
    heap_.push_back({now_ + delay, ++added_, place});
    std::push_heap(heap_.begin(), heap_.end(), Later());
  }

  bool empty() const { return heap_.empty(); }
  absl::Duration next() const { return heap_.front().at; }

  void RunNext() {
    std::pop_heap(heap_.begin(), heap_.end(), Later());
    const Event event = heap_.back();
    heap_.pop_back();
    free_.push_back(event.place);
    now_ = event.at;
    const Action action = std::exchange(actions_[event.place], nullptr);
    action();
  }

 private:
  // The heap moves each of them about a dozen times: the action stays where it is.
  struct Event {
    absl::Duration at;
    uint64_t order;
    size_t place;  // of its action
  };
  struct Later {
    bool operator()(const Event& a, const Event& b) const {
      return a.at != b.at ? a.at > b.at : a.order > b.order;
    }
  };

  absl::Duration now_ = absl::ZeroDuration();
  uint64_t added_ = 0;
  std::vector<Event> heap_;  // the next one first
  std::vector<Action> actions_;
  std::vector<size_t> free_;  // places in it
};

// The queue's time as one member sees it: begins anywhere and runs a little fast or slow.
class VirtualClock final : public server::replica::Clock {
 public:
  VirtualClock(const EventQueue& queue, absl::Duration offset, double rate)
      : queue_(queue), offset_(offset), rate_(rate) {}
  absl::Time Now() const override { return absl::UnixEpoch() + offset_ + queue_.now() * rate_; }
  absl::Time WallTime() const override {
    return absl::FromUnixSeconds(1'800'000'000) + queue_.now() + wall_error_;  // in 2027
  }
  void StepWallTime(absl::Duration step) { wall_error_ += step; }

 private:
  const EventQueue& queue_;
  const absl::Duration offset_;
  const double rate_;
  absl::Duration wall_error_;
};

}  // namespace pintle::sim
