// UserShares: each user's share of the API server's memory and connections (net/io/budget.h).
//
//   total                       administrators draw on it directly
//     each node and control plane component
//     tenants                   three quarters
//       each namespace          its ServiceAccounts together, since it can create any number
//         each ServiceAccount
//       each other user
//       anonymous               with connections that are not authenticated yet
//
// The CPU time of tenants is measured too, per user or namespace. Threads: any.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "base/mutex.h"
#include "net/io/budget.h"
#include "server/kube/flowcontrol/cpu_history.h"
#include "server/kube/flowcontrol/fair_semaphore.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

struct UserShare {
  // Keeps `share` alive.
  static std::shared_ptr<net::Account> AccountOf(const std::shared_ptr<UserShare>& share) {
    return {share, share->account.get()};
  }

  const std::shared_ptr<net::Account> account;
  FairSemaphore documents;            // bytes that the user's large writes work on at once
  const size_t max_document_bytes;    // charged to one write, so that it fits on a small member too
  std::shared_ptr<CpuHistory> cpu{};  // null: it never queues last
};

class UserShares {
 public:
  // Without authentication everybody is an administrator.
  UserShares(const net::Account::Limits& limits, bool knows_users, bool meters_cpu = false);

  std::shared_ptr<UserShare> Of(const User& user);
  const net::Account& total() const { return *total_; }
  void DropWaiting();

 private:
  std::shared_ptr<net::Account> NewAccount(const User& user) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::shared_ptr<CpuHistory> CpuHistoryOf(const User& user) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  template <typename Make>
  std::shared_ptr<UserShare> Find(const std::string& key, Make make_account)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::shared_ptr<net::Account> total_, tenants_;
  const bool knows_users_, meters_cpu_;
  base::Mutex mutex_;
  absl::flat_hash_map<std::string, std::weak_ptr<UserShare>> shares_ ABSL_GUARDED_BY(mutex_);
  // These outlive the shares, or a new connection would start afresh.
  absl::flat_hash_map<std::string, std::shared_ptr<CpuHistory>> cpu_histories_
      ABSL_GUARDED_BY(mutex_);
  size_t sweep_at_ ABSL_GUARDED_BY(mutex_) = 0, sweep_cpu_at_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace pintle::server::kube
