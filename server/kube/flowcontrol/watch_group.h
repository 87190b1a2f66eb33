// WatchGroup: the timers of one connection's watches.
//
// A node has dozens of idle watches. They share three timers, and their bookmarks leave in one
// write. Owner: its members. Thread: the connection's, but WatchGroups may be used on any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "net/io/executor.h"
#include "server/kube/storage/store.h"

namespace pintle::server::kube {

class WatchGroup : public std::enable_shared_from_this<WatchGroup> {
 public:
  // Each call may end the membership, and none may throw.
  class Member {
   public:
    virtual void OnBookmarkDue() = 0;
    virtual void OnTimeout() = 0;  // it has left the group
    // A member of the cluster that is cut off gets no events, and its clients' caches must not go
    // stale silently.
    virtual void OnLeaderLost() = 0;

   protected:
    virtual ~Member() { Leave(); }
    void Join(std::shared_ptr<WatchGroup> group, absl::Duration timeout);
    void Leave();

   private:
    friend class WatchGroup;

    std::shared_ptr<WatchGroup> group_;  // null: it is in none
    std::multimap<absl::Time, Member*>::iterator place_;
  };

  struct Dependencies {
    const Store& store;
    const std::function<absl::Time()>& monotonic_now;
    const absl::Duration bookmark_interval;
  };
  WatchGroup(const Dependencies& dependencies, net::Executor& loop);

 private:
  void SendBookmarksAfter(absl::Duration delay);
  // `lost_at`: the number of leader changes at the previous look, if there was no leader then.
  void WatchLeader(std::optional<int64_t> lost_at);
  absl::Time Now();
  void AwaitFirstDeadline();
  void TellAll(void (Member::*tell)());

  const Dependencies dependencies_;
  net::Executor& loop_;
  std::multimap<absl::Time, Member*> members_;                          // by their deadlines
  std::multimap<absl::Time, Member*>::iterator next_ = members_.end();  // to be told by TellAll
  absl::Time now_ = absl::InfinitePast();  // never before a deadline that has been told
  std::unique_ptr<net::Executor::Timer> bookmark_timer_, leader_timer_, deadline_timer_;
};

class WatchGroups {
 public:
  explicit WatchGroups(const WatchGroup::Dependencies& dependencies)
      : dependencies_(dependencies) {}

  // On the thread of `loop`. `connection` is a hash of the client's address and port.
  std::shared_ptr<WatchGroup> Of(net::Executor& loop, size_t connection);

 private:
  const WatchGroup::Dependencies dependencies_;
  base::Mutex mutex_;
  absl::flat_hash_map<std::pair<const net::Executor*, size_t>, std::weak_ptr<WatchGroup>> groups_
      ABSL_GUARDED_BY(mutex_);
  size_t sweep_at_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace pintle::server::kube
