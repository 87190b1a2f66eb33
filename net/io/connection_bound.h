// ConnectionBound: how many connections may be open, over all servers that share it.
//
// Who comes when there are enough is closed at once, so that clients go to another member instead
// of waiting. Before it comes to that somebody is told. Threads: any.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <utility>

namespace pintle::net {

class ConnectionBound {
 public:
  // Four fifths are open, or more; so often at most.
  using OnTight = std::function<void(int open, int most)>;
  static constexpr std::chrono::seconds kBetweenWords{60};

  explicit ConnectionBound(int most, OnTight on_tight = nullptr)
      : most_(most), on_tight_(std::move(on_tight)) {}

  // False: there are enough.
  bool Take() {
    const int open = ++open_;
    if (open > most_ / 5 * 4) SayTight(open);
    if (open <= most_) return true;
    Give();
    return false;
  }
  void Give() { --open_; }
  int most() const { return most_; }
  // Beyond OnTight's threshold, so that the warning comes first.
  bool is_scarce() const { return open_ > int64_t{most_} * 85 / 100; }

 private:
  void SayTight(int open) {
    const int64_t now = std::chrono::steady_clock::now().time_since_epoch() / kBetweenWords + 1;
    if (said_in_.exchange(now) != now && on_tight_) on_tight_(open, most_);
  }

  const int most_;
  const OnTight on_tight_;
  std::atomic<int> open_ = 0;
  std::atomic<int64_t> said_in_ = 0;
};

}  // namespace pintle::net
