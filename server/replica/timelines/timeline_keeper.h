// TimelineKeeper: keeps this member apart from other timelines and histories. It describes the
// member to its peers, applies the rules of fork_rules.h to what they say, records the outcome, and
// stops the member if it has to yield. It also begins a restored cluster's timeline.
//
// Threads: any. Recording a fork writes one small file, on the transport's thread.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/proposer.h"
#include "server/replica/peers/peer_transport.h"
#include "server/replica/timelines/fork.h"
#include "server/replica/timelines/fork_rules.h"
#include "server/replica/timelines/timeline_state.h"
#include "server/replica/timelines/timeline_status_file.h"

namespace pintle::server::replica {

class TimelineKeeper {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const MemberEnvironment& environment;
    storage::FileSystem& files;  // with the disk reserve
    const storage::DataDir& data_dir;
    const kv::Store& store;
    const Cluster& cluster;
    const Lifecycle& lifecycle;
    Proposer& proposer;
    StoreMailbox& store_mailbox;
  };
  // `recovered_as`: the timeline of this member's own recovery, if its store has yet to apply it.
  TimelineKeeper(const Dependencies& dependencies, uint64_t recovered_as);

  // Before the transport starts. FAILED_PRECONDITION: the member has yielded.
  absl::Status Start();
  void Tick();
  // For the leader of a restored cluster, until the timeline has begun. The main loop.
  void ProposeStart();

  TimelineStatus timeline_status() const;
  // With the timeline status of a member that connects. nullopt: the timelines are no reason to
  // refuse it.
  std::optional<HelloRefused> Review(const TimelineStatus& other);
  // A peer has refused this member for good. Stops it, unless that peer may be a copy.
  void Refused(const HelloRefused& refused);

  // For the HistoryGuard.
  struct LogSummary {
    LogEpochs epochs{};
    raft::Term last_term{};
    raft::Term refuted_term{};
    bool has_unsaved_commits = false;  // for longer than a tick
  };
  void SetLog(const LogSummary& log);
  // This member's epochs end before the oldest that the peer remembers.
  bool IsFarBehind(raft::MemberId peer) const;
  // With the status of a connected peer. False: the two have forked, and the keeper has acted on
  // it.
  bool SharesHistory(const TimelineStatus& peer);
  // That leader keeps a quorum, although its log conflicts with this member's history.
  void YieldToLeader(raft::MemberId leader);
  absl::Duration grace() const;  // as in Circumstances

  // The other side serves too, or has stopped and its member has not rejoined yet.
  std::optional<Fork> open_fork() const;
  // Clients may have seen the terms of a timeline that has yielded to this one. Returns a term
  // above those, or 0 if `own` already is.
  raft::Term TermAboveRival(raft::Term own) const;

 private:
  // 0: not known yet.
  uint64_t TimelineId() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  TimelineStatus OwnStatus() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  LogEpochs CurrentEpochs(const TimelineStatus& own) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void LearnFromPeer(const TimelineStatus& peer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsCopy(const TimelineStatus& other) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  ForkDecision Decide(const TimelineStatus& own, const TimelineStatus& other,
                      bool other_has_dialed) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ActOn(ForkDecision decision, const TimelineStatus& own, const TimelineStatus& other)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void RecordFork(Fork::Outcome outcome, const TimelineStatus& own, const TimelineStatus& other)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool MayStop() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Time Now() const { return deps_.environment.clock.Now(); }

  const Dependencies deps_;
  TimelineStatusFile file_;
  absl::Time next_proposal_ = absl::InfinitePast();

  mutable base::Mutex mutex_;
  mutable OwnTimeline timeline_ ABSL_GUARDED_BY(mutex_);  // TimelineId() identifies it on first use
  QuorumRecord quorum_ ABSL_GUARDED_BY(mutex_);
  KnownPeers peers_ ABSL_GUARDED_BY(mutex_);
  KnownForks forks_ ABSL_GUARDED_BY(mutex_);
  LogSummary log_ ABSL_GUARDED_BY(mutex_);
  std::optional<absl::Time> data_began_ ABSL_GUARDED_BY(mutex_);  // for TimelineStatus::data_age
  bool has_put_off_stop_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace pintle::server::replica
