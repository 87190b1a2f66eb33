// IndexSet: the indexes of one API server. Each is made when a selector first needs it, so a store
// that is only used through etcd's API has none. Threads: any.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "object/model/kinds/resource.h"
#include "server/kube/selection/collection_index.h"

namespace pintle::server::kube {

class IndexSet {
 public:
  // An index that nobody has used or watched for a whole interval is dropped.
  static constexpr absl::Duration kSweepInterval = absl::Minutes(10);

  // `store` outlives this.
  explicit IndexSet(Store& store, size_t max_bytes = IndexBudget::kDefaultBytes) : store_(store) {
    budget_->max_bytes = max_bytes;
  }

  // Never null.
  std::shared_ptr<CollectionIndex> Of(const Resource& resource);
  // Null: no selector has needed one lately.
  std::shared_ptr<CollectionIndex> Find(const Resource& resource);

  // An I/O thread, which stops before this is destroyed.
  void SetHome(net::Executor& executor) { home_ = &executor; }
  // For CollectionIndex::RunOn by a request that may be on a worker, where all watches would wait.
  net::Executor& HomeOr(net::Executor& own) const {
    return home_.load() == nullptr ? own : *home_.load();
  }

  void Sweep();  // every kSweepInterval
  // After all executors have stopped, and before any is destroyed.
  void DropWaiters();

  IndexBudget& budget() const { return *budget_; }

 private:
  struct Entry {
    std::shared_ptr<CollectionIndex> index;
    absl::Time created;
    bool used = false;
    bool may_replay = true;
  };

  Store& store_;
  const std::shared_ptr<IndexBudget> budget_ = std::make_shared<IndexBudget>();
  std::atomic<net::Executor*> home_ = nullptr;
  base::Mutex mutex_;
  absl::flat_hash_map<std::string, Entry> entries_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
