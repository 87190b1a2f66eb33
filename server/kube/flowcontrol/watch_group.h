// WatchGroup: the periodic work of one connection's watches.
//
// A node has dozens of idle watches. They share two timers, and their bookmarks leave in one write.
// Owner: its members. Thread: the connection's, but WatchGroups may be used on any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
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
  // Either call may end the membership, and neither may throw.
  class Member {
   public:
    virtual void OnBookmarkDue() = 0;
    // A member of the cluster that is cut off gets no events, and its clients' caches must not go
    // stale silently.
    virtual void OnLeaderLost() = 0;

   protected:
    ~Member() { Leave(); }
    void Join(std::shared_ptr<WatchGroup> group);
    void Leave();

   private:
    std::shared_ptr<WatchGroup> group_;  // null: it is in none
    std::list<Member*>::iterator place_;
  };

  WatchGroup(const Store& store, net::Executor& loop, absl::Duration bookmark_interval);

 private:
  void SendBookmarksAfter(absl::Duration delay);
  // `lost_at`: the number of leader changes at the previous look, if there was no leader then.
  void WatchLeader(std::optional<int64_t> lost_at);
  void TellAll(void (Member::*tell)());

  const Store& store_;
  net::Executor& loop_;
  const absl::Duration bookmark_interval_;
  std::list<Member*> members_;
  std::list<Member*>::iterator next_ = members_.end();  // to be told by TellAll
  std::unique_ptr<net::Executor::Timer> bookmark_timer_, leader_timer_;
};

class WatchGroups {
 public:
  WatchGroups(const Store& store, absl::Duration bookmark_interval)
      : store_(store), bookmark_interval_(bookmark_interval) {}

  // On the thread of `loop`. `connection` is a hash of the client's address and port.
  std::shared_ptr<WatchGroup> Of(net::Executor& loop, size_t connection);

 private:
  const Store& store_;
  const absl::Duration bookmark_interval_;
  base::Mutex mutex_;
  absl::flat_hash_map<std::pair<const net::Executor*, size_t>, std::weak_ptr<WatchGroup>> groups_
      ABSL_GUARDED_BY(mutex_);
  size_t sweep_at_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace pintle::server::kube
