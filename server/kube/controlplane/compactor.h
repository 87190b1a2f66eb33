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
// Threads: NoteApiUse and PlanMarker on any; the rest on the rounds'.
#pragma once

#include <atomic>
#include <cstdint>

#include "server/kube/handlers/options.h"
#include "server/kube/storage/round.h"

namespace pintle::server::kube {

class Compactor {
 public:
  Compactor(Store& store, CompactionOptions options) : store_(store), options_(options) {}

  absl::Duration interval() const { return is_on() ? options_.interval : absl::InfiniteDuration(); }
  // The first round only inspects the store.
  void Run(const RoundPtr& round);
  // Tells the member whether it may compact early, when the quota comes near.
  void Announce();

  // Records an authorized resource request; health checks and denied requests also bootstrap the
  // API, but must not cost etcd clients their history. True the first time.
  bool NoteApiUse() {
    return !api_used_.load(std::memory_order_relaxed) && !api_used_.exchange(true);
  }

  // Writes the marker if this member has seen the store empty and the API has been used since.
  StoreTxn PlanMarker(const StoreView& view);

 private:
  bool is_on() const { return options_.interval > absl::ZeroDuration(); }
  bool Applies(const StoreView& view) const;
  // Logs a warning if other clients' keys are the obstacle.
  bool MayCompact(const StoreView& view) const;
  void Claim(const RoundPtr& round, const StoreView& view);
  void OnClaimed(const RoundPtr& round, int64_t target, const absl::StatusOr<Committed>& outcome);

  Store& store_;
  const CompactionOptions options_;
  std::atomic<bool> saw_empty_store_ = false;
  std::atomic<bool> api_used_ = false;
  bool has_inspected_ = false;
  // As of the previous round: the store's revision, and the mod_revision of compact_rev_key.
  int64_t revision_ = 0;
  int64_t claim_revision_ = 0;
};

}  // namespace pintle::server::kube
