// LeaseExpiry: the leader's entries that revoke expired leases and checkpoint the remaining time of
// long ones. They are appended directly and never forwarded: a deposed leader must not revoke,
// through the new one, a lease that was renewed there.
//
// Thread: the main loop.
#pragma once

#include <span>
#include <string>

#include "kv/command.h"
#include "raft/entry.h"
#include "server/replica/clock.h"
#include "server/replica/core/apply_progress.h"
#include "server/replica/core/log_proposer.h"
#include "server/replica/core/replica.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/counters.h"
#include "server/replica/leases/lessor.h"

namespace pintle::server::replica {

// The body of a kLeaseCheckpoint entry.
std::string EncodeLeaseCheckpoints(std::span<const kv::LeaseCheckpointRequest::Item> items);

class LeaseExpiry {
 public:
  struct Dependencies {
    const Clock& clock;
    MemberCounters& counters;
    Lessor& lessor;
    const ApplyProgress& apply_progress;
    LogProposer& proposer;
  };
  explicit LeaseExpiry(const Dependencies& dependencies) : deps_(dependencies) {}

  void Tick(Replica& replica);
  // Appends a checkpoint of every lease, once per term. False: to be tried again.
  bool CheckpointAll(Replica& replica);
  // The leader has appended these. A lease that they revoke is no longer renewed.
  void Appended(std::span<const raft::Entry> entries);

 private:
  const Dependencies deps_;
  raft::Term all_checkpointed_in_ ABSL_GUARDED_BY(kLoopThread);
};

}  // namespace pintle::server::replica
