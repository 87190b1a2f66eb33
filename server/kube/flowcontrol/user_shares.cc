#include "server/kube/flowcontrol/user_shares.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace pintle::server::kube {
namespace {

// Multiples of what the parent has left: at most three quarters, two thirds and one third of it.
constexpr double kLargeShare = 3, kNamespaceShare = 2, kUserShare = 0.5;
constexpr size_t kLeastWorkCap = size_t{256} << 20;
constexpr size_t kMaxDocumentBytes = size_t{64} << 20;

bool IsControlPlane(const User& user, const std::optional<AccountName>& service_account) {
  if (service_account) return service_account->name_space == "kube-system";
  return user.InGroup("system:nodes") || user.name == "system:kube-controller-manager" ||
         user.name == "system:kube-scheduler" || user.name == "system:kube-proxy";
}

}  // namespace

UserShares::UserShares(const net::Account::Limits& limits, bool knows_users, bool meters_cpu)
    : total_(std::make_shared<net::Account>(limits)),
      tenants_(std::make_shared<net::Account>(total_, kLargeShare)),
      knows_users_(knows_users),
      meters_cpu_(meters_cpu) {}

template <typename Make>
std::shared_ptr<UserShare> UserShares::Find(const std::string& key, Make make_account) {
  if (const auto known = shares_.find(key); known != shares_.end()) {
    if (std::shared_ptr<UserShare> share = known->second.lock()) return share;
  }
  if (shares_.size() >= sweep_at_) {
    absl::erase_if(shares_, [](const auto& each) { return each.second.expired(); });
    sweep_at_ = 2 * shares_.size() + 64;
  }
  const auto work = static_cast<size_t>(total_->work.limit());
  std::shared_ptr<UserShare> share(new UserShare{
      make_account(), FairSemaphore(std::min(work / 16, kMaxDocumentBytes)), work / 8});
  shares_[key] = share;
  return share;
}

std::shared_ptr<net::Account> UserShares::NewAccount(const User& user) {
  const std::optional<AccountName> service_account = AccountOf(user.name);
  if (IsControlPlane(user, service_account))
    return std::make_shared<net::Account>(total_, kNamespaceShare);
  // On a large machine, a third would be far more than any user needs.
  const size_t max_work = std::max(kLeastWorkCap, static_cast<size_t>(total_->work.limit()) / 16);
  std::shared_ptr<net::Account> group = tenants_;
  if (service_account) {
    group = UserShare::AccountOf(Find("n" + service_account->name_space, [&] {
      auto name_space = std::make_shared<net::Account>(tenants_, kNamespaceShare, 2 * max_work);
      name_space->is_one_client = true;
      return name_space;
    }));
  }
  return std::make_shared<net::Account>(std::move(group), kUserShare, max_work);
}

std::shared_ptr<CpuHistory> UserShares::CpuHistoryOf(const User& user) {
  const std::optional<AccountName> service_account = AccountOf(user.name);
  if (!meters_cpu_ || IsControlPlane(user, service_account)) return nullptr;
  if (cpu_histories_.size() >= sweep_cpu_at_) {
    absl::erase_if(cpu_histories_, [](const auto& each) {
      return each.second.use_count() == 1 && each.second->IsIdle();
    });
    sweep_cpu_at_ = 2 * cpu_histories_.size() + 64;
  }
  const std::string owner =
      service_account ? "the namespace " + service_account->name_space : "the user " + user.name;
  std::shared_ptr<CpuHistory>& use = cpu_histories_[owner];
  if (use == nullptr) use = std::make_shared<CpuHistory>(owner);
  return use;
}

std::shared_ptr<UserShare> UserShares::Of(const User& user) {
  const bool is_admin = !knows_users_ || user.InGroup(kMastersGroup);
  const std::string key = (is_admin ? "a" : "u") + user.name;
  const base::MutexLock lock(mutex_);
  bool is_new = false;
  std::shared_ptr<UserShare> share =
      Find(key, [&]() ABSL_NO_THREAD_SAFETY_ANALYSIS {  // runs under the lock
        is_new = true;
        return is_admin ? total_ : NewAccount(user);
      });
  if (is_new && !is_admin) share->cpu = CpuHistoryOf(user);
  return share;
}

void UserShares::DropWaiting() {
  std::vector<std::shared_ptr<UserShare>> all;
  {
    const base::MutexLock lock(mutex_);
    for (const auto& [key, share] : shares_) all.push_back(share.lock());
  }
  for (const std::shared_ptr<UserShare>& share : all) {
    if (share != nullptr) share->documents.DropWaiting();
  }
}

}  // namespace pintle::server::kube
