// Compactor: drops the store's history periodically, as kube-apiserver does.
//
// Every interval each API server tries a compare-and-swap on "compact_rev_key". The one that finds
// the key unchanged since its own last round writes the revision it saw then, and compacts to it.
// So one server compacts per interval, Pintle or kube-apiserver, and an interval of history stays.
//
// Compaction affects all keys. A store on which the API was never used is left alone. Without an
// explicit interval, so is a store that may predate this default and holds other clients' keys
// (docs/kubernetes-api.md); a marker key records that a store is not of that kind.
//
// Threads: NoteApiUse and PlanMarker on any; the rest runs on Start's executor, which stops before
// this is destroyed.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "net/io/executor.h"
#include "server/kube/handlers/options.h"
#include "server/kube/storage/store_txn.h"
#include "server/replica/local_member.h"

namespace pintle::server::kube {

class Compactor {
 public:
  Compactor(replica::LocalMember& member, CompactionOptions options)
      : member_(member), options_(options) {}

  void Start(net::Executor& executor);

  // Records an authorized resource request; health checks and denied requests also bootstrap the
  // API, but must not cost etcd clients their history. True the first time.
  bool NoteApiUse() {
    return !api_used_.load(std::memory_order_relaxed) && !api_used_.exchange(true);
  }

  // Writes the marker if this member has seen the store empty and the API has been used since.
  StoreTxn PlanMarker(const kv::ReadView& view);

 private:
  using Step = void (Compactor::*)(const kv::ReadView& view);
  using Outcome = absl::StatusOr<replica::Applied>;

  // Runs `step` on a linearizable view, retrying until there is one.
  void Read(Step step);
  void Propose(replica::RequestKind kind, std::string body,
               absl::AnyInvocable<void(const Outcome&)> done);
  void InspectAtStart(const kv::ReadView& view);
  // Logs a warning if other clients' keys are the obstacle.
  bool MayCompact(const kv::ReadView& view) const;
  void ScheduleRound();
  void RunRound(const kv::ReadView& view);
  void OnClaimed(int64_t target, const Outcome& outcome);

  replica::LocalMember& member_;
  const CompactionOptions options_;
  std::atomic<bool> saw_empty_store_ = false;
  std::atomic<bool> api_used_ = false;
  net::Executor* executor_ = nullptr;
  std::unique_ptr<net::Executor::Timer> timer_;
  // As of the previous round: the store's revision, and the mod_revision of compact_rev_key.
  int64_t revision_ = 0;
  int64_t claim_revision_ = 0;
};

}  // namespace pintle::server::kube
