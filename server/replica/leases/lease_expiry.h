// LeaseExpiry: the leader's entries that revoke expired leases and checkpoint the remaining time of
// long ones. They are appended directly and never forwarded: a deposed leader must not revoke,
// through the new one, a lease that was renewed there.
//
// A lease can have more keys than a member has the memory to delete, as when it got them before
// that member joined. Its keys are then deleted in parts, until the rest fit into the revocation.
//
// Thread: the main loop.
#pragma once

#include <set>
#include <span>
#include <string>

#include "kv/command.h"
#include "kv/store.h"
#include "raft/entry.h"
#include "server/replica/clock.h"
#include "server/replica/core/apply_progress.h"
#include "server/replica/core/log_proposer.h"
#include "server/replica/core/replica.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/leases/lessor.h"
#include "server/replica/requests/cost_check.h"

namespace pintle::server::replica {

// The body of a kLeaseCheckpoint entry.
std::string EncodeLeaseCheckpoints(std::span<const kv::LeaseCheckpointRequest::Item> items);

class LeaseExpiry {
 public:
  struct Dependencies {
    const Clock& clock;
    Lessor& lessor;
    const ApplyProgress& apply_progress;
    LogProposer& proposer;
    const kv::Store& store;
    const CostCheck& cost_check;
  };
  explicit LeaseExpiry(const Dependencies& dependencies) : deps_(dependencies) {}

  void Tick(Replica& replica);
  // Appends a checkpoint of every lease, once per term. False: to be tried again.
  bool CheckpointAll(Replica& replica);
  // The leader has appended these. A lease that they revoke is no longer renewed.
  void Appended(std::span<const raft::Entry> entries);

 private:
  // False: it has too many keys.
  bool Revoke(raft::RawNode& node, kv::LeaseId id);
  void DeletePart(raft::RawNode& node) ABSL_EXCLUSIVE_LOCKS_REQUIRED(kLoopThread);

  const Dependencies deps_;
  // The expired leases with too many keys. They count only in that term, since another leader may
  // have renewed them.
  std::set<kv::LeaseId> too_large_ ABSL_GUARDED_BY(kLoopThread);
  raft::Term too_large_in_ ABSL_GUARDED_BY(kLoopThread);
  raft::Index last_part_ ABSL_GUARDED_BY(kLoopThread);
  raft::Term all_checkpointed_in_ ABSL_GUARDED_BY(kLoopThread);
};

}  // namespace pintle::server::replica
