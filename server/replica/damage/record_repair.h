// RecordRepair: replaces unreadable records with copies (docs/decisions/0031-record-repair.md).
//
// A round takes the damaged segments one at a time. It looks for their records in the value cache,
// then asks one peer after the other for those still missing, and has the segment rewritten. Rounds
// repeat, less and less often, while anything is left. It needs no leader and no log entry.
//
// Threads: Tick from the main loop. One round runs at a time, as a chain of tasks on the apply and
// snapshot threads, and the task that runs owns all unmarked fields.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/replica/clock.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/raft_status.h"
#include "server/replica/counters.h"
#include "server/replica/damage/damage_log.h"
#include "server/replica/damage/missing_records.h"
#include "server/replica/damage/peer_history.h"
#include "server/replica/damage/record_source.h"
#include "server/replica/integrity/abstention.h"

namespace pintle::server::replica {

class RecordRepair {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const Clock& clock;
    MemberCounters& counters;
    PeerTransport& transport;
    ActiveStore& store;
    const Cluster& cluster;
    const PublishedRaftStatus& raft_status;
    StoreRepair& repair;
    Abstention& abstention;
    RecordSource& source;
    ApplyMailbox& apply_mailbox;
    SnapshotMailbox& snapshot_mailbox;
  };
  explicit RecordRepair(const Dependencies& dependencies)
      : deps_(dependencies), log_(deps_.counters.damage) {}

  void Tick();

 private:
  struct Peer {
    raft::MemberId id;
    bool votes = false;
    bool given_up = false;  // for this round
  };
  // What one peer sends for one segment.
  struct Fetch {
    size_t peer = 0;
    kv::Revision next;
    std::vector<RecordCopy> records;
    uint64_t bytes = 0;
    bool met_gap = false;
    bool compacted_less = false;
    bool compacted_more = false;
    bool is_behind = false;
  };
  struct Round {
    std::shared_ptr<storage::WriteBehind> backend;
    StorePosition position;
    bool rereads = false;
    std::vector<Peer> peers;
    std::deque<uint64_t> segments;  // the first is under repair
    storage::DamagedSegment segment;
    MissingRecords missing;
    Fetch fetch;
    bool has_whole_voter = false;  // for this segment

    // The outcome.
    bool made_progress = false;
    bool unfinished = false;
    bool has_unknown_keys = false;
    std::string lacking;  // a segment that still misses records
    bool snapshot_would_help = false;
    size_t differing_voters = 0;
  };

  // Apply thread.
  void Begin();
  void Receive(const pintlepb::RecordResponse* message);  // null: there was no response
  bool Trusts(const Peer& peer, const RecordResponse& response);
  void End();
  void FallBack();

  // Snapshot thread.
  void BeginSegment();
  bool Examine(bool reread);
  bool Add(std::vector<RecordCopy> copies);
  void Ask();
  void EndFetch();
  void EndSegment();
  void NextSegment();
  void Continue(void (RecordRepair::*step)());

  const Dependencies deps_;
  TaskSlot running_;                   // any thread
  std::atomic<int64_t> due_ns_ = 0;    // any thread
  std::atomic<bool> noticed_ = false;  // any thread
  DamageLog log_;
  std::optional<Round> round_;
  std::map<raft::MemberId, PeerHistory> histories_;
  uint64_t rounds_ = 0;
  int futile_rounds_ = 0;
};

}  // namespace pintle::server::replica
