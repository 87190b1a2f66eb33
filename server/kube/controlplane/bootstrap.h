// Bootstrap: what kube-apiserver creates in every cluster: the first namespaces, the system's
// priority classes, the Service default/kubernetes, the flow control objects and, where requests
// are checked by them, roles and bindings.
//
// Idempotent and without coordination: each object is "create if absent" on the store. The first
// requests wait until one run went through; from then on it costs one atomic load. Each round looks
// again, so that what somebody deletes comes back. Threads: any.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "base/mutex.h"
#include "server/kube/controlplane/compactor.h"
#include "server/kube/controlplane/flow_keeper.h"
#include "server/kube/controlplane/policy_keeper.h"
#include "server/kube/handlers/face_context.h"

namespace pintle::server::kube {

class Bootstrap {
 public:
  Bootstrap(FaceContext& face, Compactor& compactor)
      : face_(face),
        flow_(face),
        policy_(face),
        compactor_(compactor),
        cas_(std::make_shared<const PublishedCas>(face.options.published_cas)) {}

  bool done() const { return done_.load(std::memory_order_acquire); }
  // Calls `next` on the executor's thread with how it ended.
  using Finished = absl::AnyInvocable<void(Result<Done>)>;
  void Ensure(net::Executor& executor, Finished next);
  void Run(const RoundPtr& round);
  // For the next round.
  void Publish(PublishedCas cas);

 private:
  using CasPtr = std::shared_ptr<const PublishedCas>;

  CasPtr cas();
  bool is_published();
  void LabelUsedTokens(const RoundPtr& round, const StoreView& view);
  void WarnOfOtherServiceRange(const StoreView& view);
  std::vector<StoreTxn> Plan(const StoreView& view, const CasPtr& cas);
  // Makes what is missing, as often as it takes to make what needs something that was missing too.
  void Make(net::Executor& executor, int rounds, Finished next);
  void MakeWithFirstKey(net::Executor& executor, int rounds, Finished next);
  void PlanAndCommit(const StoreView& view, net::Executor& executor, int rounds, Finished next);

  FaceContext& face_;
  FlowKeeper flow_;
  PolicyKeeper policy_;
  Compactor& compactor_;
  std::atomic<bool> done_ = false;
  base::Mutex mutex_;
  // Once per start or change, or members would overwrite each other throughout a rolling restart.
  CasPtr cas_ ABSL_GUARDED_BY(mutex_), published_ ABSL_GUARDED_BY(mutex_);
  bool compared_ranges_ = false;  // Run's
};

}  // namespace pintle::server::kube
