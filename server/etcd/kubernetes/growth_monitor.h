// GrowthMonitor: finds the Kubernetes kind that fills the store, blocks its growth near the quota,
// and lifts the block when there is space again or the kind has shrunk
// (docs/decisions/0045-full-store.md).
//
// Every member follows the growth, so that a new leader knows it; SpaceRecord says who decides.
// Threads: Tick on the main loop; Loading and Loaded on the apply thread; the rest on any.
#pragma once

#include "server/etcd/kubernetes/roots.h"
#include "server/etcd/kubernetes/shrink_monitor.h"
#include "server/replica/space/space_record.h"
#include "server/replica/space_report.h"

namespace pintle::server::etcd {

// Null: the key may grow.
const replica::SpaceRecord::State::Block* FindBlock(const replica::SpaceRecord::State& state,
                                                    const KindKey& key);

class GrowthMonitor {
 public:
  // `quota_bytes`: 0 when there is none.
  GrowthMonitor(int64_t quota_bytes, const kv::Store& store, replica::SpaceRecord& record)
      : quota_(quota_bytes), store_(store), record_(record), shrink_(quota_bytes, store, record) {}

  // As in replica::WriteFilter. The blocks apply to the new content at once, so Loaded cannot leave
  // the search for its roots to a tick.
  void Loading(const kv::KeySize& size);
  void Loaded(const kv::ReadView& view);
  void Resized(std::string_view key, int64_t bytes) {
    if (const std::string_view root = RootOfDefaultNamespace(key); !root.empty())
      TrackCandidate(root, bytes);
    if (is_tracking_.load(std::memory_order_relaxed)) Track(key, bytes);
  }
  // A tick would be too late for a fast writer and a small quota.
  void AfterBatch() {
    if (has_roots() && store_.size_bytes() >= next_review_bytes_) Review();
  }
  void Tick(absl::Time now);

  // There is a quota, and Kubernetes uses the store. Costs one load.
  bool has_roots() const { return has_roots_.load(std::memory_order_relaxed); }
  std::shared_ptr<const KubernetesRoots> roots() const;
  replica::SpaceReport Report() const;

 private:
  using Growth = std::pair<KindKey, int64_t>;
  // The possible roots, each with the bytes of its Namespace default.
  using Candidates = std::map<std::string, int64_t, std::less<>>;

  static void AddCandidate(std::string_view root, int64_t bytes, Candidates& candidates);
  void TrackCandidate(std::string_view root, int64_t bytes);
  void Track(std::string_view key, int64_t bytes);
  // Returns the number of probes that it took.
  int FindRoots(const kv::ReadView& view);
  void AgeIfDue(absl::Time now);
  void Review();
  void FollowBlocks(const std::shared_ptr<const replica::SpaceRecord::State>& state)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // True: one has ended.
  bool EndBlocks(int64_t used, bool has_space, replica::SpaceRecord::State& state) const;
  void Age(int64_t used) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void AddBlock(int64_t used, replica::SpaceRecord::State& state) const;
  Growth Fastest(absl::FunctionRef<bool(const KindKey&)> counts) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const int64_t quota_;
  const kv::Store& store_;
  replica::SpaceRecord& record_;
  ShrinkMonitor shrink_;
  Candidates loading_;  // the apply thread's, until Loaded
  std::atomic<bool> has_roots_ = false, is_tracking_ = false;
  std::atomic<int64_t> next_review_bytes_ = 0;
  absl::Time next_root_search_ = absl::InfinitePast(), next_aging_ = absl::InfinitePast();

  mutable base::Mutex mutex_;
  Candidates candidates_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<const KubernetesRoots> roots_ ABSL_GUARDED_BY(mutex_);
  // By KindKey::name_space. It is net: what a compaction frees counts against it.
  std::map<std::string, int64_t, std::less<>> growth_ ABSL_GUARDED_BY(mutex_);
  int64_t aged_at_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  // As of the last review.
  std::shared_ptr<const replica::SpaceRecord::State> followed_ ABSL_GUARDED_BY(mutex_) =
      record_.Get();
};

}  // namespace pintle::server::etcd
