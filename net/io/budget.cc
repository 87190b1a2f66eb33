#include "net/io/budget.h"

#include <algorithm>
#include <utility>

#include "base/free_memory.h"

namespace pintle::net {

int64_t Budget::Left(int64_t after) const {
  if (parent_ == nullptr) return limit_ - used() - after;
  const int64_t in_parent = parent_->Left(after);
  const auto share = static_cast<int64_t>(share_ * static_cast<double>(in_parent));
  return std::min(in_parent, std::min(share, limit_) - used() - after);
}

// A share can fill long before the whole is scarce, and would then reject all who draw on it.
bool Budget::is_parent_scarce() const {
  return parent_ != nullptr &&
         (parent_->Left(parent_->used() / 4) < 0 || parent_->is_parent_scarce());
}

// Once a flood is over, its memory goes back to the system: malloc would keep it.
void Budget::Add(int64_t amount) {
  constexpr int64_t kSmallestFlood = int64_t{16} << 20, kCertainFlood = int64_t{128} << 20;
  const int64_t sum = used_.fetch_add(amount, std::memory_order_relaxed) + amount;
  if (parent_ != nullptr) return parent_->Add(amount);
  const int64_t peak = peak_.load(std::memory_order_relaxed);
  if (sum > peak) peak_.store(sum, std::memory_order_relaxed);
  if (peak >= std::clamp(limit_ / 2, kSmallestFlood, kCertainFlood) && sum < peak / 8 &&
      peak_.exchange(sum) == peak)
    base::ReturnFreeMemory();
}

Account::Account(const Limits& limits)
    : responses(limits.responses),
      requests(limits.requests),
      heads(limits.heads),
      partial_heads(limits.heads / 8),
      work(limits.work),
      connections(limits.connections) {}

Account::Account(std::shared_ptr<Account> group, double share, size_t max_work)
    : parent(std::move(group)),
      responses(parent->responses, share),
      requests(parent->requests, share),
      heads(parent->heads, share),
      partial_heads(parent->partial_heads, share),
      work(parent->work, share, max_work),
      connections(parent->connections, share) {}

bool Account::has_too_many_connections() const {
  if (parent == nullptr) return false;
  const Account& client = parent->is_one_client ? *parent : *this;
  return client.connections.used() > kBlamelessConnections && connections.full() &&
         connections.is_parent_scarce();
}

bool Charge::TryAdd(size_t more) {
  if (account_ != nullptr && more > 0 && !(*account_.*kind_).Fits(more)) return false;
  Add(more);
  return true;
}

void Charge::Set(size_t amount) {
  if (account_ != nullptr && amount != amount_)
    (*account_.*kind_).Add(static_cast<int64_t>(amount) - static_cast<int64_t>(amount_));
  amount_ = amount;
}

void Charge::MoveTo(std::shared_ptr<Account> account) {
  const size_t amount = amount_;
  Set(0);
  account_ = std::move(account);
  Set(amount);
}

}  // namespace pintle::net
