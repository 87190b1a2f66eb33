// What a TimelineKeeper remembers, as four values: about its own timeline, about that timeline's
// quorum, about its peers, and about the other sides of forks. They have no lock and no clock;
// `now` is always of the monotonic clock.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "absl/time/time.h"
#include "server/replica/membership/member_list.h"
#include "server/replica/timelines/fork.h"
#include "server/replica/timelines/timeline_status.h"

namespace pintle::server::replica {

// The timeline that this member is on. A store goes back to earlier timelines while it is rebuilt
// from the log, but the member does not, so the ID never changes once it is known.
class OwnTimeline {
 public:
  // `id`: 0 if it is not known yet.
  OwnTimeline(uint64_t id, absl::Time now)
      : id_(id), known_since_(now), described_id_(id), began_by_(now) {}

  // Takes what an earlier process has saved. That counts unless the ID turns out to be another.
  void Load(const TimelineStatus& saved, absl::Time now);
  // Only while the ID is 0. It stays 0 for a restored timeline that has yet to begin.
  void Identify(uint64_t id, absl::Time now);
  void NoteApart(uint64_t other_timeline);
  void NoteChoice(uint64_t rival, uint64_t round);
  // From a peer with the same history, which may have been on this timeline for longer.
  void LearnFrom(const TimelineStatus& peer, absl::Time now);

  uint64_t id() const { return id_; }
  absl::Time known_since() const { return known_since_; }
  // This process or an earlier one has known its timeline.
  bool was_ever_known() const { return described_id_ != 0; }
  absl::Duration AgeAt(absl::Time now) const { return now - began_by_; }
  // Sets the age, the timelines that are apart, and the operator's choice.
  void Describe(absl::Time now, TimelineStatus& status) const;

 private:
  void ForgetOtherTimeline(absl::Time now);

  uint64_t id_;
  absl::Time known_since_;
  uint64_t described_id_;  // the timeline of the next two; the saved one until `id_` is known
  absl::Time began_by_;
  std::vector<uint64_t> apart_;
  uint64_t rival_ = 0;
  uint64_t round_ = 0;
};

// When the timeline has had a quorum.
class QuorumRecord {
 public:
  void NoteStartWithData(absl::Time now) { was_member_at_ = now; }
  void NoteInStep(absl::Time now);
  // Members pass the run on to each other, so that it outlasts a rolling restart.
  void LearnFrom(const ServingRun& run, absl::Time now);

  std::optional<ServingRun> RunAt(absl::Time now) const;
  // When this member itself was last in step, or started with data.
  absl::Time was_member_at() const { return was_member_at_; }

 private:
  absl::Time run_began_ = absl::InfinitePast();
  absl::Time last_served_ = absl::InfinitePast();
  absl::Time was_member_at_ = absl::InfinitePast();
};

// What the peers have last said.
class KnownPeers {
 public:
  void NoteOldestEpoch(const TimelineStatus& peer);
  // For a listed peer that has this member's history.
  void NoteHeard(uint64_t peer, absl::Time now) { heard_at_[peer] = now; }

  // The peer no longer remembers the last epoch of `own`. False if either has no epochs.
  bool HasForgotten(uint64_t peer, const EpochChain& own) const;
  bool HasHeardAny() const { return !heard_at_.empty(); }
  bool HasHeardSince(uint64_t peer, absl::Time since) const;

 private:
  std::map<uint64_t, uint64_t> oldest_epoch_;  // its number; 0: the peer has none
  std::map<uint64_t, absl::Time> heard_at_;
};

// The last fork, and whom this member has met on other sides.
class KnownForks {
 public:
  // Returns the record to save, which also has the rival's term from an earlier one.
  const Fork& Record(const Fork& fork);
  // Members dial again and again. These two return true if the contact is worth recording as the
  // last fork, which also logs it.
  bool NoteYielding(const TimelineStatus& other);
  bool NoteApart(const TimelineStatus& own, const TimelineStatus& other, absl::Time now);
  // The member has this history again, because its earlier disk has returned.
  void NoteReturned(uint64_t member) { stopped_.erase(member); }

  bool has_yielded() const { return last_ && last_->outcome == Fork::Outcome::kYielded; }
  // The members that were told to yield.
  const std::set<uint64_t>& stopped() const { return stopped_; }
  // The last fork, while the operator still has something to do about it.
  std::optional<Fork> OpenFork(const MemberList& list, absl::Duration timeline_age,
                               absl::Time now) const;
  // As in TimelineKeeper.
  raft::Term TermAboveRival(raft::Term own) const;

 private:
  std::optional<Fork> last_;
  std::set<uint64_t> stopped_;
  std::map<uint64_t, absl::Time> met_apart_at_;  // by timeline
};

}  // namespace pintle::server::replica
