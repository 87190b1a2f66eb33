#include "server/kube/flowcontrol/watch_group.h"

#include <algorithm>

#include "server/kube/meta/random.h"
#include "server/replica/early_bookmarks.h"

namespace pintle::server::kube {

void WatchGroup::Member::Join(std::shared_ptr<WatchGroup> group, absl::Duration timeout) {
  group_ = std::move(group);
  place_ = group_->members_.emplace(group_->Now() + timeout, this);
  if (place_ == group_->members_.begin()) group_->AwaitFirstDeadline();
}

void WatchGroup::Member::Leave() {
  const std::shared_ptr<WatchGroup> group = std::move(group_);
  if (group == nullptr) return;
  if (group->next_ == place_) ++group->next_;
  group->members_.erase(place_);
}

WatchGroup::WatchGroup(const Dependencies& dependencies, net::Executor& loop)
    : dependencies_(dependencies), loop_(loop) {
  const absl::Duration bookmark_interval = dependencies_.bookmark_interval;
  // Spread out, since all clients of a member that has failed arrive together.
  const auto half = static_cast<uint64_t>(absl::ToInt64Milliseconds(bookmark_interval / 2));
  SendBookmarksAfter(bookmark_interval - absl::Milliseconds(RandomBelow(half + 1)));
  WatchLeader(std::nullopt);
}

void WatchGroup::SendBookmarksAfter(absl::Duration delay) {
  const absl::Duration step = replica::StepTowardsBookmark(delay);
  bookmark_timer_ = loop_.After(step, [this, rest = delay - step] {
    if (rest > absl::ZeroDuration() && !dependencies_.store.compacts_early())
      return SendBookmarksAfter(rest);
    SendBookmarksAfter(dependencies_.bookmark_interval);
    TellAll(&Member::OnBookmarkDue);
  });
}

void WatchGroup::WatchLeader(std::optional<int64_t> lost_at) {
  constexpr absl::Duration kInterval = absl::Seconds(5);  // longer than an election
  leader_timer_ = loop_.After(kInterval, [this, lost_at] {
    if (dependencies_.store.has_leader()) return WatchLeader(std::nullopt);
    const int64_t changes = dependencies_.store.leader_changes();
    WatchLeader(changes);
    if (changes == lost_at) TellAll(&Member::OnLeaderLost);
  });
}

absl::Time WatchGroup::Now() { return now_ = std::max(now_, dependencies_.monotonic_now()); }

// The timer stays when that member leaves, and then only looks for the next deadline.
void WatchGroup::AwaitFirstDeadline() {
  const absl::Time deadline = members_.begin()->first;
  deadline_timer_ = loop_.After(deadline - Now(), [this, deadline] {
    const std::shared_ptr<WatchGroup> self = shared_from_this();
    now_ = std::max(now_, deadline);
    while (!members_.empty() && members_.begin()->first <= now_) {
      Member& member = *members_.begin()->second;
      member.Leave();
      member.OnTimeout();
    }
    if (!members_.empty()) AwaitFirstDeadline();
  });
}

void WatchGroup::TellAll(void (Member::*tell)()) {
  const std::shared_ptr<WatchGroup> self = shared_from_this();  // the last member may leave
  for (next_ = members_.begin(); next_ != members_.end();) {
    Member& member = *(next_++)->second;
    (member.*tell)();
  }
}

std::shared_ptr<WatchGroup> WatchGroups::Of(net::Executor& loop, size_t connection) {
  const base::MutexLock lock(mutex_);
  if (groups_.size() >= sweep_at_) {
    absl::erase_if(groups_, [](const auto& each) { return each.second.expired(); });
    sweep_at_ = 2 * groups_.size() + 64;
  }
  std::weak_ptr<WatchGroup>& known = groups_[{&loop, connection}];
  std::shared_ptr<WatchGroup> group = known.lock();
  if (group == nullptr) known = group = std::make_shared<WatchGroup>(dependencies_, loop);
  return group;
}

}  // namespace pintle::server::kube
