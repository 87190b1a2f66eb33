// TimelineKeeper: begins a restored cluster's timeline, and keeps this member apart from other
// timelines and histories. When it meets one, it records the outcome, and stops the member if it
// has to yield.
//
// Threads: any. A fork writes one small file, on the transport's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/proposer.h"
#include "server/replica/peers/peer_transport.h"
#include "server/replica/timelines/fork.h"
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
  // Of what the store holds now.
  std::vector<Timeline::Ancestor> stored_lineage() const {
    return deps_.cluster.timeline()->LineageAt(deps_.store.view()->revision());
  }
  // With the timeline status of a member that connects. nullopt: the timelines are no reason to
  // refuse it.
  std::optional<HelloRefused> Review(const TimelineStatus& other);
  // A peer has refused this member for good. Stops it, unless that peer may be a copy.
  void Refused(const HelloRefused& refused);

  // For the HistoryGuard.
  struct LogSummary {
    LogEpochs epochs{};
    previous_release::History history{};
    raft::Term last_term{};
    raft::Term refuted_term{};
    bool has_unsaved_commits = false;  // for longer than a tick
  };
  void SetLog(const LogSummary& log);
  // This member's history ends before the oldest part that the peer remembers.
  bool IsFarBehind(raft::MemberId peer) const;
  // With the timeline status of a connected peer.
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
  uint64_t Id() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);  // 0: not known yet
  TimelineStatus TimelineStatusLocked() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void LearnFromPeer(const TimelineStatus& peer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::optional<HelloRefused> ReviewWithoutTimeline(const TimelineStatus& other) const;
  bool IsCopy(const TimelineStatus& other) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  ForkDecision DecisionOn(const TimelineStatus& own, const TimelineStatus& other,
                          bool has_dialed) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Follow(ForkDecision decision, const TimelineStatus& own, const TimelineStatus& other)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void NoteOldest(const TimelineStatus& peer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool MayStop() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void NoteApart(uint64_t timeline) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Conclude(Fork::Outcome outcome, const TimelineStatus& own, const TimelineStatus& other)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool HasYielded() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Time Now() const { return deps_.environment.clock.Now(); }

  const Dependencies deps_;
  TimelineStatusFile file_;
  absl::Time next_proposal_ = absl::InfinitePast();

  mutable base::Mutex mutex_;
  // The store goes back to earlier timelines while it is rebuilt from the log, but the member does
  // not.
  mutable uint64_t id_ ABSL_GUARDED_BY(mutex_);
  mutable absl::Time id_known_at_ ABSL_GUARDED_BY(mutex_);
  // The next two are about this timeline, which is the file's until `id_` is known.
  mutable uint64_t noted_id_ ABSL_GUARDED_BY(mutex_) = 0;
  mutable absl::Time began_by_ ABSL_GUARDED_BY(mutex_);
  mutable std::vector<uint64_t> apart_ ABSL_GUARDED_BY(mutex_);
  std::optional<absl::Time> data_began_ ABSL_GUARDED_BY(mutex_);  // for TimelineStatus::data_age
  LogSummary log_ ABSL_GUARDED_BY(mutex_);
  // By peer: the number of its oldest epoch, and its oldest term.
  std::map<uint64_t, std::pair<uint64_t, raft::Term>> oldest_ ABSL_GUARDED_BY(mutex_);
  bool has_put_off_stop_ ABSL_GUARDED_BY(mutex_) = false;
  std::map<uint64_t, absl::Time> heard_ ABSL_GUARDED_BY(mutex_);  // listed peers of this history
  // When it was last in step, or started with data.
  absl::Time was_member_at_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  absl::Time run_began_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  absl::Time last_served_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  uint64_t rival_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t round_ ABSL_GUARDED_BY(mutex_) = 0;
  std::set<uint64_t> stopped_ ABSL_GUARDED_BY(mutex_);  // members that were told to yield
  std::optional<Fork> fork_ ABSL_GUARDED_BY(mutex_);
  std::map<uint64_t, absl::Time> met_apart_ ABSL_GUARDED_BY(mutex_);  // lately, by timeline
};

}  // namespace pintle::server::replica
