#include "server/kube/flowcontrol/watch_group.h"

#include "server/kube/meta/random.h"

namespace pintle::server::kube {

void WatchGroup::Member::Join(std::shared_ptr<WatchGroup> group) {
  group_ = std::move(group);
  place_ = group_->members_.insert(group_->members_.end(), this);
}

void WatchGroup::Member::Leave() {
  const std::shared_ptr<WatchGroup> group = std::move(group_);
  if (group == nullptr) return;
  if (group->next_ == place_) ++group->next_;
  group->members_.erase(place_);
}

WatchGroup::WatchGroup(const Store& store, net::Executor& loop, absl::Duration bookmark_interval)
    : store_(store), loop_(loop), bookmark_interval_(bookmark_interval) {
  // Spread out, since all clients of a member that has failed arrive together.
  const auto half = static_cast<uint64_t>(absl::ToInt64Milliseconds(bookmark_interval / 2));
  SendBookmarksAfter(bookmark_interval - absl::Milliseconds(RandomBelow(half + 1)));
  WatchLeader(std::nullopt);
}

void WatchGroup::SendBookmarksAfter(absl::Duration delay) {
  bookmark_timer_ = loop_.After(delay, [this] {
    SendBookmarksAfter(bookmark_interval_);
    TellAll(&Member::OnBookmarkDue);
  });
}

void WatchGroup::WatchLeader(std::optional<int64_t> lost_at) {
  constexpr absl::Duration kInterval = absl::Seconds(5);  // longer than an election
  leader_timer_ = loop_.After(kInterval, [this, lost_at] {
    if (store_.has_leader()) return WatchLeader(std::nullopt);
    const int64_t changes = store_.leader_changes();
    WatchLeader(changes);
    if (changes == lost_at) TellAll(&Member::OnLeaderLost);
  });
}

void WatchGroup::TellAll(void (Member::*tell)()) {
  const std::shared_ptr<WatchGroup> self = shared_from_this();  // the last member may leave
  for (next_ = members_.begin(); next_ != members_.end();) {
    Member& member = **next_++;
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
  if (group == nullptr)
    known = group = std::make_shared<WatchGroup>(store_, loop, bookmark_interval_);
  return group;
}

}  // namespace pintle::server::kube
