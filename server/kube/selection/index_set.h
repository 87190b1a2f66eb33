// IndexSet: the indexes of one API server. Each is made when a selector first needs it, so a store
// that is only used through etcd's API has none. A custom resource has one, for its newest schema.
// Threads: any.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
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

  // Never null. If the CRD of `resource` has been edited since, the index may have ended.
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
  // Ends and drops the indexes of the custom resources that are no longer served as they were.
  void DropOutdated(absl::FunctionRef<bool(const Resource&)> is_current);
  // After all executors have stopped, and before any is destroyed.
  void DropWaiters();

  IndexBudget& budget() const { return *budget_; }

 private:
  struct Entry {
    std::shared_ptr<CollectionIndex> index;
    absl::Time created;
    bool used = false;
    bool may_replay = true;
    std::string crd_identity;  // empty: the resource is built in
    int64_t crd_revision = 0;  // the newest at which the CRD was seen with that identity
  };

  // The entry of `resource`, which first replaces that of an older schema.
  Entry Use(const std::string& name, const Resource& resource);

  Store& store_;
  const std::shared_ptr<IndexBudget> budget_ = std::make_shared<IndexBudget>();
  std::atomic<net::Executor*> home_ = nullptr;
  base::Mutex mutex_;
  absl::flat_hash_map<std::string, Entry> entries_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
