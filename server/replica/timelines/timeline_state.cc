#include "server/replica/timelines/timeline_state.h"

#include <algorithm>

#include "base/check.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kApartReportedFor = absl::Minutes(1);
constexpr absl::Duration kForkReportedFor = absl::Hours(24);
constexpr size_t kMaxNotedMembers = 256;
// A timeline holds fewer elections than this between a fork and the stop of its last member.
constexpr uint64_t kRivalTermMargin = 10'000;

// A status is up to a tick old, and so may lack the term with which a restore has just begun. That
// term follows from the timeline's beginning.
raft::Term LatestTermOf(const TimelineStatus& side) {
  constexpr raft::Term kMax{uint64_t{1} << 62};  // a peer may send anything
  const auto at_start = static_cast<uint64_t>(RevisionOfClock(side.timeline.began));
  return std::clamp(side.last_term, raft::Term(at_start), kMax);
}

// The highest term that clients may have seen on the other side. If this side had yielded before it
// was resumed, the other one has raised its term above this side's, as TermAboveRival does.
raft::Term RivalTermOf(const Fork& fork) {
  const raft::Term reported = LatestTermOf(fork.other);
  if (fork.outcome != Fork::Outcome::kResumed) return reported;
  return std::max(reported, LatestTermOf(fork.own) + kRivalTermMargin);
}

// The operator has added the stopped member again with a new data directory, or has removed it.
bool IsDealtWith(const Fork& fork, const MemberList& list) {
  const ClusterMember& stopped = fork.other.member;
  const bool has_rejoined = std::ranges::any_of(list.members, [&](const ClusterMember& each) {
    return each.name == stopped.name && each.data_dir != storage::DataDirId{} &&
           each.data_dir != stopped.data_dir;
  });
  return has_rejoined ||
         (std::ranges::count(fork.own.voters, stopped.id) > 0 && list.WasRemoved(stopped.id));
}

}  // namespace

void OwnTimeline::Load(const TimelineStatus& saved, absl::Time now) {
  described_id_ = saved.timeline.id;
  began_by_ = now - saved.age;
  apart_ = saved.apart;
  ForgetOtherTimeline(now);
}

void OwnTimeline::Identify(uint64_t id, absl::Time now) {
  PINTLE_CHECK(id_ == 0, "a running member never changes its timeline");
  id_ = id;
  known_since_ = now;
  ForgetOtherTimeline(now);
}

// After a recovery, the saved age and list are those of the timeline that it has ended.
void OwnTimeline::ForgetOtherTimeline(absl::Time now) {
  if (id_ == 0 || id_ == described_id_) return;
  described_id_ = id_;
  began_by_ = now;
  apart_.clear();
}

void OwnTimeline::NoteApart(uint64_t other_timeline) {
  if (std::ranges::count(apart_, other_timeline) > 0) return;
  if (apart_.size() >= TimelineStatus::kMaxApart) apart_.erase(apart_.begin());
  apart_.push_back(other_timeline);
  PINTLE_CHECK(apart_.size() <= TimelineStatus::kMaxApart, "peers would cut off the newest");
}

void OwnTimeline::NoteChoice(uint64_t rival, uint64_t round) {
  rival_ = rival;
  round_ = round;
}

void OwnTimeline::LearnFrom(const TimelineStatus& peer, absl::Time now) {
  PINTLE_CHECK(id_ != 0 && peer.timeline.id == id_, "the caller has compared the timelines");
  if (peer.round > round_) NoteChoice(peer.rival, peer.round);
  began_by_ = std::min(began_by_, now - peer.age);
  for (const uint64_t other_timeline : peer.apart) {
    // A full list takes nothing from a peer, or two would displace each other's entries for ever.
    if (apart_.size() < TimelineStatus::kMaxApart) NoteApart(other_timeline);
  }
}

void OwnTimeline::Describe(absl::Time now, TimelineStatus& status) const {
  PINTLE_CHECK(id_ == 0 || id_ == described_id_, "the age is that of the member's own timeline");
  status.age = AgeAt(now);
  status.apart = apart_;
  status.rival = rival_;
  status.round = round_;
}

void QuorumRecord::NoteInStep(absl::Time now) {
  if (!RunAt(now)) run_began_ = now;
  last_served_ = was_member_at_ = now;
}

void QuorumRecord::LearnFrom(const ServingRun& run, absl::Time now) {
  run_began_ = std::min(RunAt(now) ? run_began_ : now, now - run.length);
  last_served_ = std::max(last_served_, now - run.pause);
}

std::optional<ServingRun> QuorumRecord::RunAt(absl::Time now) const {
  if (now - last_served_ > ServingRun::kMaxPause) return std::nullopt;
  return ServingRun{.length = now - run_began_, .pause = now - last_served_};
}

void KnownPeers::NoteOldestEpoch(const TimelineStatus& peer) {
  // Each peer reports once a second, so what is dropped here soon returns.
  if (oldest_epoch_.size() == kMaxNotedMembers) oldest_epoch_.clear();
  const EpochChain& chain = peer.epochs.chain;
  oldest_epoch_[peer.member.id] = chain.empty() ? 0 : chain.epochs.front().number;
}

bool KnownPeers::HasForgotten(uint64_t peer, const EpochChain& own) const {
  const auto oldest = oldest_epoch_.find(peer);
  return oldest != oldest_epoch_.end() && !own.empty() && own.epochs.back().number < oldest->second;
}

bool KnownPeers::HasHeardSince(uint64_t peer, absl::Time since) const {
  const auto heard = heard_at_.find(peer);
  return heard != heard_at_.end() && heard->second > since;
}

const Fork& KnownForks::Record(const Fork& fork) {
  PINTLE_CHECK(!has_yielded(), "only the operator lets a member that has yielded go on");
  // A resumed member may meet the other side before it has raised its own term, and that side's
  // status may be from just before its raise. So a new record must not forget the term that is
  // known.
  const bool is_same_rival =
      last_ && last_->other.timeline.id == fork.other.timeline.id && !fork.reuses_revisions();
  const raft::Term known = is_same_rival ? RivalTermOf(*last_) : raft::Term{};
  last_ = fork;
  last_->other.last_term = std::max(fork.other.last_term, known);
  return *last_;
}

bool KnownForks::NoteYielding(const TimelineStatus& other) {
  if (stopped_.size() >= kMaxNotedMembers) return false;
  // A member that has stopped can be recovered again. It then has another timeline and a later
  // term, which TermAboveRival must pass too.
  const bool is_new_rival = last_ && last_->other.timeline.id != other.timeline.id &&
                            LatestTermOf(last_->other) < LatestTermOf(other);
  return stopped_.insert(other.member.id).second || is_new_rival;
}

bool KnownForks::NoteApart(const TimelineStatus& own, const TimelineStatus& other, absl::Time now) {
  // Only one of several timelines is reported. When one has gone, all count as new again, so that
  // the report names one that is still there.
  const auto has_gone = [now](const auto& met) { return now - met.second > kApartReportedFor; };
  if (std::ranges::any_of(met_apart_at_, has_gone)) met_apart_at_.clear();
  const bool is_new = met_apart_at_.insert_or_assign(other.timeline.id, now).second;
  return is_new || !last_ || (!last_->is_apart() && own.age - last_->own.age > kApartReportedFor);
}

std::optional<Fork> KnownForks::OpenFork(const MemberList& list, absl::Duration timeline_age,
                                         absl::Time now) const {
  if (!last_ || last_->outcome != Fork::Outcome::kKeptServing) return std::nullopt;
  if (last_->is_apart()) {
    const auto met = met_apart_at_.find(last_->other.timeline.id);
    const bool is_still_there =
        met != met_apart_at_.end() && now - met->second <= kApartReportedFor;
    return is_still_there ? last_ : std::nullopt;
  }
  const bool is_recent = timeline_age - last_->own.age <= kForkReportedFor;
  return is_recent && !IsDealtWith(*last_, list) ? last_ : std::nullopt;
}

raft::Term KnownForks::TermAboveRival(raft::Term own) const {
  if (!last_ || has_yielded() || last_->is_apart() || last_->reuses_revisions() ||
      last_->own.cluster_id != last_->other.cluster_id)
    return {};
  const raft::Term rival = RivalTermOf(*last_);
  return own <= rival ? rival + kRivalTermMargin : raft::Term{};
}

}  // namespace pintle::server::replica
