// HistoryGuard: keeps the messages of another history away from Raft, which would take entries
// below its commit index for equal, and install any snapshot.
//
// A handshake compares histories, but they can also part while a connection lasts. So the guard
// checks what a leader sends, and exchanges statuses with each peer once a second and before a
// snapshot. It only drops messages; the TimelineKeeper decides which member stops. A member that
// cannot be compared, because it is too far behind or has no epochs, sets its data aside before it
// takes a snapshot.
//
// Thread: the main loop; exceptions are marked.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>

#include "absl/time/time.h"
#include "raft/raw_node.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/timelines/timeline_keeper.h"

namespace pintle::server::replica {

class HistoryGuard {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const Clock& clock;
    PeerTransport& transport;
    storage::DataDir& data_dir;
    const kv::Store& store;
    const Cluster& cluster;
    LoopMailbox& loop_mailbox;
    SnapshotMailbox& snapshot_mailbox;
    TimelineKeeper& timelines;
    Proposer& proposer;
  };
  explicit HistoryGuard(const Dependencies& dependencies) : deps_(dependencies) {}

  // After the keeper's start, and before the transport's.
  void Start(const raft::RawNode& node, const raft::HardState& logged);
  // Before the log is truncated.
  void Tick(const raft::RawNode& node);
  bool Admits(const raft::Message& message, const raft::RawNode& node);

  // Any thread. Takes a peer's timeline status; false: it has another history.
  bool Compare(const TimelineStatus& other);
  // Any thread. This member may be outside the serving history. Its peers' hashes would then start
  // a repair, which destroys its writes.
  bool in_dispute() const { return in_dispute_; }

 private:
  // A leader whose log lacks what this member has committed.
  struct Rival {
    raft::MemberId id;
    raft::Term term;
    absl::Time since;
  };

  void NoteCommit(const raft::RawNode& node);
  void Summarize(const raft::RawNode& node);
  void CheckOldData(const raft::RawNode& node);
  // Without epochs, the store holds only what a backup or etcd's directory still has.
  bool IsMereCopy() const;
  // False: the leader is asked for a snapshot instead.
  bool MayFollow(const raft::Message& message, const raft::RawNode& node);
  // No log can hold both that entry and what this member has committed.
  bool Excludes(raft::EntryId entry, const raft::RawNode& node);
  bool Contradicts(const raft::Message& message, const raft::RawNode& node);
  bool Contradicts(const raft::AppendEntries& append, const raft::RawNode& node);
  // `chunk`: of a snapshot; it is received again after the response.
  void Exchange(raft::MemberId peer, std::optional<raft::Message> chunk);
  // Any thread. Nothing shows that the leader has all that this member has committed.
  bool SnapshotMayLoseWrites(const TimelineStatus& leader) const;
  void Accept(const raft::Message& chunk);
  void SetAside(const raft::Message& chunk, const raft::RawNode& node);

  const Dependencies deps_;
  TimelineKeeper::LogSummary log_;
  raft::EntryId committed_;  // after a restart, this is ahead of Raft's commit index
  raft::Index commit_at_last_tick_;
  raft::Term followed_term_;  // its leader's entries have matched this log
  absl::Time asked_for_snapshot_at_ = absl::InfinitePast();
  raft::EntryId set_aside_through_;
  absl::Time next_set_aside_ = absl::InfinitePast();
  raft::Index min_read_index_;  // committed before this member found its leader
  std::optional<Rival> rival_;
  std::map<raft::MemberId, absl::Time> foreign_;  // peers, and when their history last differed
  std::optional<uint64_t> checked_transfer_;
  absl::Time next_exchange_ = absl::InfinitePast();
  std::atomic<bool> in_dispute_ = false;
  std::atomic<bool> has_unchecked_data_ = false;  // from before its first epoch
};

}  // namespace pintle::server::replica
