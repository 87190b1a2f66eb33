#include "server/kube/flowcontrol/turns.h"

#include <utility>

namespace pintle::server::kube {

Turns::TurnPtr Turns::TryEnter() {
  const std::lock_guard lock(mutex_);
  if (under_way_ == most_at_once_) return nullptr;
  ++under_way_;
  return std::make_unique<Turn>(*this);
}

bool Turns::Enter(net::Executor& executor, absl::AnyInvocable<void(TurnPtr)> go,
                  const std::string& flow) {
  Waiting entry{&executor, std::move(go)};
  {
    const std::lock_guard lock(mutex_);
    if (under_way_ == most_at_once_) {
      if (waiting_ == kMostWaiting) return false;
      const auto [line, is_new] = lines_.try_emplace(flow);
      if (line->second.size() == kMostOfOneFlow) return false;
      if (is_new) order_.push_back(line);
      line->second.push_back(std::move(entry));
      ++waiting_;
      return true;
    }
    ++under_way_;
  }
  Post(std::move(entry));
  return true;
}

void Turns::DropWaiting() {
  std::map<std::string, Line> dropped;  // outlives the lock: waiting work may hold other turns
  const std::lock_guard lock(mutex_);
  dropped.swap(lines_);
  order_.clear();
  waiting_ = 0;
}

// The turn goes on to whoever waits longest in the line that is next.
void Turns::Leave() {
  Waiting next;
  {
    const std::lock_guard lock(mutex_);
    if (waiting_ == 0) {
      --under_way_;
      return;
    }
    const auto line = order_.front();
    order_.pop_front();
    next = std::move(line->second.front());
    line->second.pop_front();
    --waiting_;
    if (line->second.empty()) {
      lines_.erase(line);
    } else {
      order_.push_back(line);
    }
  }
  Post(std::move(next));
}

void Turns::Post(Waiting next) {
  next.executor->Post([go = std::move(next.go), turn = std::make_unique<Turn>(*this)]() mutable {
    go(std::move(turn));
  });
}

}  // namespace pintle::server::kube
