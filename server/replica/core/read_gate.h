// ReadGate: linearizable reads on their way. Readers that come while a round is under way share the
// next one.
//
//   reader      Queue()
//   main loop   Admit(deadline)              → waiting
//               Begin(id)                    → all that wait share the round `id`
//   raft        Confirmed(id, index)         → wait until `index` is applied (or go at once)
//               Dropped(id)                  → wait again, for another round
//   apply       Applied(index)               → those that may go
//
// A read confirmed at index i sees every write that was acknowledged before the read was asked for
// (thesis §6.4). Threads: any; Queue takes only its thread's lock (intake_queue.h). Functions that
// let readers go return their callbacks, to be called without the lock. Bound: `limit` readers.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "raft/ready.h"
#include "raft/types.h"
#include "server/replica/core/intake_queue.h"
#include "server/replica/local_member.h"

namespace pintle::server::replica {

class ReadGate {
 public:
  using Done = LocalMember::ReadDone;

  explicit ReadGate(size_t limit) : limit_(limit) {}

  // `applied` false: wants no more than the word of a quorum that this member leads, or is led,
  // now; what it is given to read may be older than that.
  // `done` is left untouched if it is rejected.
  Intake Queue(Done& done, bool applied = true);
  // True: nobody waited for a round before. Others wait for one that is due anyway.
  bool Admit(absl::Time deadline);
  // The newest round is neither confirmed nor dropped yet.
  bool round_in_flight() const;

  // False: nobody waits.
  bool Begin(raft::ReadId id);
  std::vector<Done> Confirmed(raft::ReadId id, raft::Index index);
  void Dropped(raft::ReadId id);
  std::vector<Done> Applied(raft::Index index);
  // The store has gone back to there.
  void Rewound(raft::Index index);

  std::vector<Done> TakeExpired(absl::Time now);
  // Nothing can be queued after it.
  std::vector<Done> TakeAll();

  size_t size() const { return size_.load(std::memory_order_relaxed); }

 private:
  struct Reader {
    absl::Time deadline;
    Done done;
    bool applied = true;
  };
  using Readers = std::vector<Reader>;
  std::vector<Done> Release(Readers readers);
  void DropExpired(Readers& readers, absl::Time now, std::vector<Done>& expired);

  const size_t limit_;
  std::atomic<size_t> size_ = 0;
  IntakeQueue<Reader> queue_;

  mutable base::Mutex mutex_;
  raft::Index applied_index_ ABSL_GUARDED_BY(mutex_);
  raft::ReadId newest_round_ ABSL_GUARDED_BY(mutex_);
  Readers waiting_ ABSL_GUARDED_BY(mutex_);
  std::map<raft::ReadId, Readers> rounds_ ABSL_GUARDED_BY(mutex_);
  std::map<raft::Index, Readers> confirmed_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica
