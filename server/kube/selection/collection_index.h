// CollectionIndex: the object table, edges and change feed of one resource, in step with the store.
//
// It loads the objects at one revision, a page at a time, and then follows one subscription, so it
// sees every write, whichever port it came through. If that history is lost the index ends: its
// users go back to the store, and IndexSet makes a new one.
// Threads: any. Lock order: this mutex, then the hub's.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "base/mutex.h"
#include "net/io/executor.h"
#include "object/model/kinds/resource.h"
#include "server/kube/selection/change_feed.h"
#include "server/kube/selection/edge_table.h"
#include "server/kube/selection/object_table.h"
#include "server/kube/storage/store.h"

namespace pintle::server::kube {

// The memory of all indexes. Beyond `max_bytes` an index keeps only the keys of further objects.
struct IndexBudget {
  static constexpr size_t kDefaultBytes = size_t{512} << 20;

  size_t max_bytes = kDefaultBytes;
  size_t max_feed_bytes = size_t{16} << 20;  // of each index
  std::atomic<size_t> used_bytes = 0;
};

class CollectionIndex : public std::enable_shared_from_this<CollectionIndex> {
 public:
  // `store` outlives this. Without `may_replay` it reads no history from before its creation.
  CollectionIndex(Store& store, Resource resource, std::shared_ptr<IndexBudget> budget,
                  bool may_replay);
  ~CollectionIndex();
  CollectionIndex(const CollectionIndex&) = delete;
  CollectionIndex& operator=(const CollectionIndex&) = delete;

  // From the first call on it loads and follows on that loop, instead of only when it is asked.
  void RunOn(net::Executor& executor);
  // Loads and follows on the calling thread until it has reached `revision`.
  void BlockUntil(int64_t revision);
  // Of pods or PersistentVolumes, after BlockUntil. False: it cannot reach `revision`.
  bool ReadEdges(int64_t revision, absl::FunctionRef<void(const EdgeTable&)> read);
  bool is_loading() const;
  // Why it has ended; OK while it has not.
  absl::Status status() const;
  // Ends it and frees its content, however long its users hold it.
  void Retire();
  const Resource& resource() const { return resource_; }

  struct Lookup {
    std::optional<Candidates> candidates;  // nullopt: the store has to be scanned
    bool worth_waiting = false;            // or the lookup repeated after NotifyAt
  };
  Lookup Find(Requirements requirements, const kv::KeyRange& range, int64_t revision, size_t limit);
  // Of objects that have been through their conversion webhook, which an index cannot call.
  void AddConverted(std::span<const kv::EncodedKeyValue> served);
  // Calls `post`, which must only post, once waiting for `revision` is over. Needs RunOn.
  void NotifyAt(int64_t revision, absl::AnyInvocable<void()> post);
  void DropWaiters();

  // As ChangeFeed's. Attach fails if the feed does not reach back to the watcher's next_revision.
  bool Attach(FeedWatcher& watcher);
  void Detach(FeedWatcher& watcher);
  enum class Taken { kAll, kSome, kLost };
  Taken Take(FeedWatcher& watcher, std::vector<ChangePtr>& changes);
  // As watch::Subscription::synced_revision.
  int64_t SyncedRevision(FeedWatcher& watcher);

 private:
  struct Waiter {
    int64_t revision;
    absl::AnyInvocable<void()> post;
  };
  // What the hub's callback uses. That runs under the hub's lock and must not own the index, whose
  // destructor takes the same lock.
  struct Scheduler {
    void Schedule(const std::shared_ptr<Scheduler>& self);

    std::weak_ptr<CollectionIndex> index;
    std::shared_ptr<net::Executor> executor;
    std::atomic<bool> has_executor = false;
    std::atomic<bool> scheduled = false;
  };

  void Step();
  // Advance does a bounded piece of work; false: there is nothing to do.
  bool Advance() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void LoadPage() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool FollowBatch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Apply(const kv::Event& event) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Narrow(kv::KeyValueView& pair, std::string& buffer) const;
  ValuesPtr ValuesOf(const kv::KeyValueView& pair) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void PutEdges(const kv::KeyValueView& pair) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ReportWatchers() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Charge() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void End(absl::Status status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool HasReached(int64_t revision) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Store& store_;
  const Resource resource_;
  const ValuesReader reader_;
  const std::optional<JsonProjection> shared_part_;  // of values and edges; nullopt: no edges
  const std::shared_ptr<IndexBudget> budget_;
  const std::shared_ptr<Scheduler> scheduler_ = std::make_shared<Scheduler>();

  mutable base::Mutex mutex_;
  absl::Status status_ ABSL_GUARDED_BY(mutex_);
  kv::KeyRange unloaded_ ABSL_GUARDED_BY(mutex_);
  ObjectTable table_ ABSL_GUARDED_BY(mutex_);
  std::optional<EdgeTable> edges_ ABSL_GUARDED_BY(mutex_);
  ChangeFeed feed_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<watch::Subscription> subscription_
      ABSL_GUARDED_BY(mutex_);  // null: loading, or ended
  std::vector<Waiter> waiters_
      ABSL_GUARDED_BY(mutex_);  // bounded by the requests and watches that the server admits
  size_t charged_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  // Store::arrived_keys when the load met a value whose key a KMS plugin owed.
  std::optional<uint64_t> keys_at_miss_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
