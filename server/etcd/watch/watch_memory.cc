#include "server/etcd/watch/watch_memory.h"

namespace pintle::server::etcd {

std::shared_ptr<net::Account> WatchMemory::AccountOf(const activity::ClientPtr& client) {
  constexpr double kClientShare = 3;  // three quarters of what the other clients leave
  const base::MutexLock lock(mutex_);
  if (accounts_.size() >= sweep_at_) {
    std::erase_if(accounts_, [](const auto& each) { return each.second.expired(); });
    sweep_at_ = 2 * accounts_.size() + 64;
  }
  std::weak_ptr<net::Account>& known = accounts_[client];
  std::shared_ptr<net::Account> account = known.lock();
  if (account == nullptr) known = account = std::make_shared<net::Account>(total_, kClientShare);
  return account;
}

}  // namespace pintle::server::etcd
