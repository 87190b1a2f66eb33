// WatchMemory: the memory of all etcd watches, and each client's share of it (net/io/budget.h).
// Owner: Service. Threads: any.
#pragma once

#include <cstddef>
#include <map>
#include <memory>

#include "base/mutex.h"
#include "net/io/budget.h"
#include "server/activity/activity.h"

namespace pintle::server::etcd {

class WatchMemory {
 public:
  explicit WatchMemory(size_t limit_bytes)
      : total_(std::make_shared<net::Account>(net::Account::Limits{.work = limit_bytes})) {}

  // All streams of a client get the same account. Watches are charged to its `work`.
  std::shared_ptr<net::Account> AccountOf(const activity::ClientPtr& client);

 private:
  using ClientKey = std::weak_ptr<activity::Client>;

  const std::shared_ptr<net::Account> total_;
  base::Mutex mutex_;
  std::map<ClientKey, std::weak_ptr<net::Account>, std::owner_less<>> accounts_
      ABSL_GUARDED_BY(mutex_);
  size_t sweep_at_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace pintle::server::etcd
