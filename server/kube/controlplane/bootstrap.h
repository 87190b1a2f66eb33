// Bootstrap: what kube-apiserver makes by itself in every cluster: the first namespaces, the
// system's priority classes, the Service default/kubernetes and where it leads (face_addresses.h),
// and, where requests are checked by them, roles and bindings (authorization/policy_keeper.h).
//
// Idempotent and without coordination: each object is "create if absent" on the store. The first
// requests wait until one run went through; from then on it costs one atomic load. KeepUp looks
// again every few seconds, so that what somebody deletes comes back. A store that no façade was
// ever asked for is left alone: it may be used as an etcd only. Threads: any; what KeepUp does runs
// on its executor's.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "net/http/http.h"
#include "server/kube/controlplane/compactor.h"
#include "server/kube/controlplane/face_addresses.h"
#include "server/kube/controlplane/policy_keeper.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

class Bootstrap {
 public:
  static constexpr absl::Duration kLookAgain = absl::Seconds(5);

  explicit Bootstrap(FaceContext& face)
      : face_(face),
        addresses_(face),
        policy_(face),
        compactor_(face.member, face.options.compaction),
        cas_(std::make_shared<const PublishedCas>(face.options.published_cas)) {}

  bool done() const { return done_.load(std::memory_order_acquire); }
  // Calls `next` on the exchange's thread with how it ended; at once when it is done.
  using Finished = absl::AnyInvocable<void(Result<Done>)>;
  void Ensure(std::shared_ptr<net::HttpExchange> exchange, Finished next);

  // For each authorized resource request, before Ensure.
  void NoteApiUse();
  void LookSoon();
  // After their files have changed.
  void Publish(PublishedCas cas);

  // Once; also starts periodic compaction. The executor stops before this is destroyed.
  void KeepUp(net::Executor& executor);

 private:
  using CasPtr = std::shared_ptr<const PublishedCas>;

  CasPtr cas();
  bool is_published();
  void Look();
  void LabelUsedTokens(const kv::ReadView& view);
  void WarnOfOtherServiceRange(const kv::ReadView& view);
  std::vector<StoreTxn> Plan(const kv::ReadView& view, const CasPtr& cas);
  // Makes what is missing, as often as it takes to make what needs something that was missing too.
  void Make(net::Executor& executor, int rounds, Finished next);
  void Propose(net::Executor& executor, StoreTxn txn, int rounds, Finished next);

  FaceContext& face_;
  FaceAddresses addresses_;
  PolicyKeeper policy_;
  Compactor compactor_;
  std::atomic<bool> done_ = false;
  std::mutex mutex_;  // guards the next two
  // Once per start or change, or members would overwrite each other throughout a rolling restart.
  CasPtr cas_, published_;
  std::atomic<net::Executor*> keeper_ = nullptr;
  std::unique_ptr<net::Executor::Timer> timer_;  // the keeper's
  bool compared_ranges_ = false;                 // the keeper's
};

}  // namespace pintle::server::kube
