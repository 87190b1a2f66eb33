// StoreOwner: whether the store belongs to another API server. That matters only to an API that a
// keyring has implied: the operator may have wanted no more than an etcd for kube-apiserver, which
// can arrive at any time.
//
// Owner: Store. Threads: any.
#pragma once

#include <atomic>

#include "absl/time/time.h"
#include "base/monotonic_clock.h"
#include "server/kube/storage/store_view.h"

namespace pintle::server::kube {

inline constexpr char kForeignStoreMessage[] =
    "the store belongs to another API server, so this member does not serve the Kubernetes API; "
    "set api-enabled to true to serve it, or to false to close its port";

class StoreOwner {
 public:
  // For so long after the member's start, a kube-apiserver that has stopped is expected back.
  static constexpr absl::Duration kKubeApiServerStartTime = absl::Minutes(10);

  explicit StoreOwner(bool is_api_implied, absl::Time started = base::MonotonicNow())
      : is_api_implied_(is_api_implied), started_(started), is_own_(!is_api_implied) {}

  // Needs no view, so that the requests of a control plane pay nothing for the question.
  bool may_be_foreign() const { return !is_own_.load(std::memory_order_relaxed); }
  // Another server's objects are there, and no member has served them. Nothing may be written.
  bool IsForeign(const StoreView& view);
  // Whether to leave the default objects and the background tasks to another server. That is also
  // so if a kube-apiserver has come to a store that the members began.
  bool LeavesUpkeep(const StoreView& view);

 private:
  const bool is_api_implied_;
  const absl::Time started_;
  std::atomic<bool> is_own_;
  // Never reset: kube-apiserver withdraws its address whenever it restarts.
  std::atomic<bool> has_seen_kube_apiserver_ = false;
  std::atomic<bool> has_reported_ = false;
};

}  // namespace pintle::server::kube
