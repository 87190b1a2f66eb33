#include "server/kube/webhook/call_shares.h"

#include <algorithm>

#include "absl/container/flat_hash_map.h"
#include "base/mutex.h"
#include "net/client/http_pool.h"

namespace pintle::server::kube {

struct CallShares::Counts {
  explicit Counts(int most) : limit(most) {}

  bool Add(const std::string& client) {
    const base::MutexLock lock(mutex);
    const auto own = by_client.find(client);
    if (own == by_client.end() ? total >= 2 * limit : own->second >= limit - total) return false;
    ++total;
    ++by_client[client];
    return true;
  }

  void Remove(const std::string& client) {
    const base::MutexLock lock(mutex);
    --total;
    if (--by_client[client] == 0) by_client.erase(client);
  }

  const int limit;
  base::Mutex mutex;
  int total ABSL_GUARDED_BY(mutex) = 0;
  absl::flat_hash_map<std::string, int> by_client ABSL_GUARDED_BY(mutex);
};

CallShares::CallShares(int limit)
    : counts_(std::make_shared<Counts>(std::clamp(net::MaxPooledConnections() / 4, 1, limit))) {}

std::shared_ptr<void> CallShares::Take(const std::string& client) {
  if (!counts_->Add(client)) return nullptr;
  return {counts_.get(), [counts = counts_, client](void*) { counts->Remove(client); }};
}

}  // namespace pintle::server::kube
