// RecentUids: a time for each of the last kMaxSize UIDs that were added. Thread: its owner's.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"

namespace pintle::client::controllers {

class RecentUids {
 public:
  static constexpr size_t kMaxSize = 20000;

  void Add(std::string_view uid, absl::Time time) {
    const auto [entry, added] = times_.emplace(uid, time);
    if (!added) return;
    order_.push_back(entry);
    if (order_.size() <= kMaxSize) return;
    times_.erase(order_.front());
    order_.pop_front();
  }

  std::optional<absl::Time> Find(std::string_view uid) const {
    const auto found = times_.find(uid);
    return found == times_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  using Times = std::map<std::string, absl::Time, std::less<>>;
  Times times_;
  std::deque<Times::iterator> order_;  // oldest first
};

}  // namespace pintle::client::controllers
