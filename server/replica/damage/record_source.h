// RecordSource: responds to a peer's request for records with those that this member can read.
//
// It needs neither a leader nor a working apply, since every member may be waiting for a repair.
//
// Threads: Respond from any; it freezes the store on the apply thread, and reads on the snapshot
// thread. The rest: apply. Bound: kMaxRequests; further ones get no response.
#pragma once

#include <atomic>
#include <memory>
#include <optional>

#include "server/replica/cluster/cluster.h"
#include "server/replica/core/apply_mailbox.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/damage/record_messages.h"
#include "server/replica/peers/peer_transport.h"
#include "server/replica/store/active_store.h"
#include "server/replica/store/store_repair.h"

namespace pintle::server::replica {

class RecordSource {
 public:
  static constexpr int kMaxRequests = 16;

  struct Dependencies {
    ActiveStore& store;
    const Cluster& cluster;
    const StoreRepair& repair;
    ApplyMailbox& apply_mailbox;
    SnapshotMailbox& snapshot_mailbox;
  };
  explicit RecordSource(const Dependencies& dependencies) : deps_(dependencies) {}

  void Respond(RecordRequest request, PeerHandler::Respond respond);

  StorePosition position() const;

  // The store is about to be rebuilt, and remains the source until then: the leader may need its
  // records before it can send a snapshot.
  void KeepDuringRebuild();
  void ReleaseKept();

 private:
  struct Frozen {
    std::shared_ptr<const kv::BackendReader> content;
    std::shared_ptr<const kv::ReadView> view;
    StorePosition position;
    ChainHistory chain;
  };

  const Dependencies deps_;
  std::atomic<int> requests_ = 0;
  std::optional<Frozen> kept_ ABSL_GUARDED_BY(kApplyThread);
};

}  // namespace pintle::server::replica
