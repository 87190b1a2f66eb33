#include "server/replica/timelines/timeline_keeper.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/check.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/timelines/comparison.h"
#include "server/replica/timelines/fork_file.h"
#include "server/replica/timelines/refounding.h"
#include "server/replica/timelines/refusals.h"
#include "server/replica/timelines/timeline_status_codec.h"

namespace pintle::server::replica {
namespace {

// A member whose restored timeline has yet to begin is left out, because the handshake compares
// the restored backups, and has a better message for it.
bool HistoriesConflict(const TimelineStatus& own, const TimelineStatus& other) {
  if (IsRefounding(own, other)) return true;
  return own.cluster_id == other.cluster_id && !own.timeline.is_pending() &&
         !other.timeline.is_pending() && HaveForked(own, other);
}

}  // namespace

TimelineKeeper::TimelineKeeper(const Dependencies& dependencies, uint64_t recovered_as)
    : deps_(dependencies),
      file_(deps_.environment.files, deps_.data_dir.path(), deps_.environment.clock,
            deps_.store_mailbox),
      timeline_(recovered_as, Now()) {}

absl::Duration TimelineKeeper::grace() const {
  return 3 * std::max(deps_.options.election_timeout(), absl::Seconds(1));
}

absl::Status TimelineKeeper::Start() {
  const TimelineStatus saved = file_.Load();
  PINTLE_ASSIGN_OR_RETURN(const std::optional<Fork> fork,
                          ReadFork(deps_.files, deps_.data_dir.path()));
  const base::MutexLock lock(mutex_);
  log_ = {.epochs = saved.epochs};
  timeline_.Load(saved, Now());
  if (saved.data_age) data_began_ = Now() - *saved.data_age;
  if (deps_.data_dir.created()) data_began_ = Now();
  const uint64_t id = TimelineId();
  if (timeline_.was_ever_known()) quorum_.NoteStartWithData(Now());
  // The first tick that saves comes only once the member is listed. If it were restarted with
  // another token before that, its data would claim the new token for the old cluster.
  if (saved.member.id == 0) file_.Update(OwnStatus());
  if (!fork) return absl::OkStatus();
  // The member has been recovered since that fork, so the outcome no longer concerns it.
  if (id != 0 && fork->own.timeline.id != id)
    return deps_.files.Remove(ForkPath(deps_.data_dir.path()));
  forks_.Record(*fork);
  if (fork->is_apart()) timeline_.NoteApart(fork->other.timeline.id);
  timeline_.NoteChoice(fork->own.rival, fork->own.round);
  if (!forks_.has_yielded()) return absl::OkStatus();
  return base::WithAdvice(absl::FailedPreconditionError(fork->Text()), fork->Advice());
}

// A member that joins replays the earlier timelines first, and must not take one of them for its
// own. Its own is the one in which the member list first has it.
uint64_t TimelineKeeper::TimelineId() const {
  if (timeline_.id() == 0 && deps_.cluster.recorded() &&
      deps_.cluster.list()->Find(deps_.options.member_id) != nullptr)
    timeline_.Identify(deps_.cluster.timeline()->id, Now());
  return timeline_.id();
}

void TimelineKeeper::Tick() {
  const base::MutexLock lock(mutex_);
  // Asking for the ID at every tick also ensures that it is known before a repair empties the
  // store.
  if (TimelineId() != 0 && !forks_.has_yielded()) file_.Update(OwnStatus());
  if (deps_.lifecycle.InStep()) quorum_.NoteInStep(Now());
}

void TimelineKeeper::SetLog(const LogSummary& log) {
  const base::MutexLock lock(mutex_);
  log_ = log;
}

bool TimelineKeeper::IsFarBehind(raft::MemberId peer) const {
  const base::MutexLock lock(mutex_);
  return peers_.HasForgotten(peer.value(), log_.epochs.chain);
}

// A proposal may be lost, so it is repeated. Of several, the first that is committed counts.
void TimelineKeeper::ProposeStart() {
  if (Now() < next_proposal_) return;
  next_proposal_ = Now() + deps_.options.election_timeout();
  const TimelineStart start{.id = deps_.environment.random.Next() | 1,
                            .now = deps_.environment.clock.WallTime()};
  deps_.proposer.ProposeInternal(RequestKind::kTimeline, EncodeTimelineStart(start),
                                 [](const absl::StatusOr<Applied>&) {});
}

TimelineStatus TimelineKeeper::timeline_status() const {
  const base::MutexLock lock(mutex_);
  return OwnStatus();
}

TimelineStatus TimelineKeeper::OwnStatus() const {
  const MemberOptions& options = deps_.options;
  const std::shared_ptr<const Timeline> stored = deps_.cluster.timeline();
  const uint64_t id = TimelineId();
  const absl::Time now = Now();
  TimelineStatus own{.cluster_id = options.cluster_id,
                     .member = {.id = options.member_id,
                                .name = options.name,
                                .peer_urls = options.peer_urls,
                                .data_dir = deps_.data_dir.id()},
                     .timeline = stored->id == id ? *stored : Timeline{.id = id},
                     .is_complete = id != 0 && stored->id == id && !deps_.lifecycle.repairing(),
                     .revision = deps_.store.view()->revision(),
                     .is_alone = deps_.cluster.list()->members.size() == 1,
                     .in_step = deps_.lifecycle.InStep() && !forks_.has_yielded(),
                     .run = quorum_.RunAt(now),
                     .last_term = log_.last_term,
                     .refuted_term = log_.refuted_term};
  timeline_.Describe(now, own);
  own.epochs = CurrentEpochs(own);
  for (const raft::MemberId voter : deps_.cluster.voters()) own.voters.push_back(voter.value());
  if (own.is_complete) own.listed = SummaryOf(*deps_.cluster.list(), options.founders);
  file_.AddBeginning(options.token, own);
  // A restore or a recovery continues older data, whose age this member does not know.
  if (data_began_ && own.timeline.kind == Timeline::Kind::kFirst) own.data_age = now - *data_began_;
  const bool knows_run = own.in_step && (own.is_alone || peers_.HasHeardAny());
  own.is_settled = knows_run || now - timeline_.known_since() >= grace();
  return own;
}

// The summary of the log is up to a tick old, so the store may be ahead of it.
LogEpochs TimelineKeeper::CurrentEpochs(const TimelineStatus& own) const {
  LogEpochs epochs = log_.epochs;
  EpochChain& chain = epochs.chain;
  // A restored member has no epochs until its timeline begins, and must report them from then on.
  if (chain.empty() && own.is_complete && own.timeline.kind == Timeline::Kind::kRestored)
    chain = deps_.cluster.epochs_of_timeline();
  // The operator is told how many writes only this member has, so the revision should be exact.
  if (!chain.empty() && chain.epochs.back().id == deps_.cluster.epoch_id())
    chain.end.revision = std::max(chain.end.revision, own.revision);
  return epochs;
}

std::optional<HelloRefused> TimelineKeeper::Review(const TimelineStatus& other) {
  const base::MutexLock lock(mutex_);
  const TimelineStatus own = OwnStatus();
  if (!AreRelated(own, other)) return std::nullopt;
  peers_.NoteOldestEpoch(other);
  if (own.timeline.id != 0 && other.timeline.id == 0) {
    std::optional<HelloRefused> refused = RefusalWithoutTimeline(
        other, deps_.options.name, *deps_.cluster.timeline(), *deps_.cluster.list());
    if (refused) return refused;
  }
  // A member without a timeline is on no side, so nobody stops. Another history is still kept out.
  if (own.timeline.id == 0 || other.timeline.id == 0) {
    if (!HistoriesConflict(own, other)) return std::nullopt;
    return HelloRefused{.text = absl::StrCat(own.member.name, " and ", other.member.name,
                                             " have committed different writes")};
  }
  if (other.timeline.id == own.timeline.id && !HistoriesConflict(own, other)) {
    LearnFromPeer(other);
    return std::nullopt;
  }
  const ForkDecision decision = Decide(own, other, /*other_has_dialed=*/true);
  ActOn(decision, own, other);
  // The other side learns that the two are apart from the status, which lists it only now.
  return RefusalFor(decision, decision == ForkDecision::kApart ? OwnStatus() : own, other);
}

bool TimelineKeeper::SharesHistory(const TimelineStatus& peer) {
  const base::MutexLock lock(mutex_);
  const TimelineStatus own = OwnStatus();
  peers_.NoteOldestEpoch(peer);
  if (HistoriesConflict(own, peer)) {
    ActOn(Decide(own, peer, /*other_has_dialed=*/false), own, peer);
    return false;
  }
  if (own.timeline.id != 0 && own.timeline.id == peer.timeline.id) LearnFromPeer(peer);
  return true;
}

void TimelineKeeper::Refused(const HelloRefused& refused) {
  const base::MutexLock lock(mutex_);
  if (!refused.has_timeline_status()) {
    // A copy of the cluster may claim that this member was removed, or has lost its data. If that
    // were true, no quorum would follow it. So it believes this only after a while without one.
    const bool is_about_membership =
        refused.reason == Refusal::kRemoved || refused.reason == Refusal::kOtherDataDir;
    if ((!is_about_membership || Now() - quorum_.was_member_at() >= grace()) && MayStop())
      deps_.environment.host.MustStop(refused.reason, refused.text);
    return;
  }
  TimelineStatus other;
  if (!FromProto(*refused.timeline_status, other) || forks_.has_yielded()) return;
  const TimelineStatus own = OwnStatus();
  if (own.timeline.id == other.timeline.id && !HistoriesConflict(own, other)) return;
  // The peer says that it stops, or that both keep serving. Neither can harm this member.
  if (refused.reason == Refusal::kPeerYields) {
    return ActOn(other.IsApartFrom(own) ? ForkDecision::kApart : ForkDecision::kOtherYields, own,
                 other);
  }
  // The peer demands that this member stop, which it does only by its own decision. If that is the
  // opposite one, there is nothing to record, because the peer will not stop either.
  const ForkDecision decision = Decide(own, other, /*other_has_dialed=*/false);
  if (decision != ForkDecision::kOtherYields) ActOn(decision, own, other);
}

// The HistoryGuard has seen the conflict in the leader's entries. The leader's status does not show
// it, so the rules are not asked, and the fork names only the leader.
void TimelineKeeper::YieldToLeader(raft::MemberId leader) {
  const base::MutexLock lock(mutex_);
  const TimelineStatus own = OwnStatus();
  if (own.in_step || own.timeline.id == 0 || forks_.has_yielded()) return;
  TimelineStatus other{.member = {.id = leader.value(), .name = "the leader"},
                       .timeline = own.timeline};
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  if (const ClusterMember* listed = list->Find(leader.value())) other.member = *listed;
  RecordFork(Fork::Outcome::kYielded, own, other);
}

void TimelineKeeper::LearnFromPeer(const TimelineStatus& peer) {
  const absl::Time now = Now();
  timeline_.LearnFrom(peer, now);
  if (peer.run) quorum_.LearnFrom(*peer.run, now);
  if (deps_.cluster.list()->Find(peer.member.id) != nullptr) peers_.NoteHeard(peer.member.id, now);
  forks_.NoteReturned(peer.member.id);
}

// A recovery keeps the ID of the recovered member. If that member is this one, or has been heard on
// this timeline since the recovery, then its data exists twice, and the recovery was of a copy.
// Only the second half of the other timeline's age counts, so that an error in the age makes no
// copy.
bool TimelineKeeper::IsCopy(const TimelineStatus& other) const {
  const Timeline& timeline = other.timeline;
  if (timeline.kind != Timeline::Kind::kRecovered || !other.in_step || timeline.ancestors.empty() ||
      timeline.ancestors.front().id != timeline_.id())
    return false;
  const absl::Time since = Now() - std::min(grace(), other.age / 2);
  for (const uint64_t voter : other.voters) {
    if (voter == deps_.options.member_id || peers_.HasHeardSince(voter, since)) return true;
  }
  return false;
}

ForkDecision TimelineKeeper::Decide(const TimelineStatus& own, const TimelineStatus& other,
                                    bool other_has_dialed) const {
  if (forks_.has_yielded()) return ForkDecision::kUndecided;
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  const ClusterMember* listed = list->Find(other.member.id);
  const std::vector<std::string>& urls = other.member.peer_urls;
  const bool has_other_url = listed != nullptr && !urls.empty() &&
                             std::ranges::count(listed->peer_urls, urls.front()) == 0;
  return DecideFork(own, other,
                    {.grace = grace(),
                     .stopped = forks_.stopped(),
                     .other_has_dialed = other_has_dialed,
                     .other_is_elsewhere = other_has_dialed && has_other_url,
                     .other_is_copy = IsCopy(other)});
}

void TimelineKeeper::ActOn(ForkDecision decision, const TimelineStatus& own,
                           const TimelineStatus& other) {
  switch (decision) {
    case ForkDecision::kUndecided:
      return;
    case ForkDecision::kOwnYields:
      return RecordFork(Fork::Outcome::kYielded, own, other);
    case ForkDecision::kOtherYields:
      if (forks_.NoteYielding(other)) RecordFork(Fork::Outcome::kKeptServing, own, other);
      return;
    case ForkDecision::kApart:
      timeline_.NoteApart(other.timeline.id);
      // A fork counts as apart if its status lists the other timeline, which `own` may not yet.
      if (forks_.NoteApart(own, other, Now()))
        RecordFork(Fork::Outcome::kKeptServing, OwnStatus(), other);
      return;
  }
}

void TimelineKeeper::RecordFork(Fork::Outcome outcome, const TimelineStatus& own,
                                const TimelineStatus& other) {
  const bool yields = outcome == Fork::Outcome::kYielded;
  PINTLE_CHECK(!yields || own.timeline.id != 0, "a member without a timeline never yields");
  if (yields && !MayStop()) return;
  const Fork& fork = forks_.Record({outcome, deps_.environment.clock.WallTime(), own, other});
  const std::string message = absl::StrCat(fork.Text(), ". ", fork.Advice());
  // A failure is only logged. Without the file, the two sides meet again after a restart.
  const absl::Status written = WriteFork(deps_.files, deps_.data_dir.path(), fork);
  if (!written.ok()) base::LogError("cannot record that timelines met: {}", written.ToString());
  if (yields) return deps_.environment.host.MustStop(Refusal::kMustYield, message);
  base::LogWarning("{}", message);
}

// A member applies what the others have committed, even if its own disk hangs or is full. If their
// disks are then rolled back, its memory has the only copy. Whatever stops a member is repeated,
// so nothing is lost by waiting.
bool TimelineKeeper::MayStop() {
  if (!log_.has_unsaved_commits) return true;
  if (!std::exchange(has_put_off_stop_, true))
    base::LogWarning("this member must stop, but first waits for its disk to take its last writes");
  return false;
}

raft::Term TimelineKeeper::TermAboveRival(raft::Term own) const {
  const base::MutexLock lock(mutex_);
  return forks_.TermAboveRival(own);
}

std::optional<Fork> TimelineKeeper::open_fork() const {
  const base::MutexLock lock(mutex_);
  const absl::Time now = Now();
  std::optional<Fork> fork = forks_.OpenFork(*deps_.cluster.list(), timeline_.AgeAt(now), now);
  if (fork && !fork->is_apart()) fork->NoteRunning(OwnStatus());
  return fork;
}

}  // namespace pintle::server::replica
