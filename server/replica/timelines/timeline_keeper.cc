#include "server/replica/timelines/timeline_keeper.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/log.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/peers/peer_greeting.h"
#include "server/replica/timelines/refounding.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kApartReportedFor = absl::Minutes(1);
constexpr absl::Duration kForkReportedFor = absl::Hours(24);
constexpr size_t kMaxNotedMembers = 256;
// More elections than a timeline can hold between a fork and the stop of its last member.
constexpr uint64_t kRivalTermMargin = 10'000;

// A timeline status is a tick old, and so may lack the term with which a restore has just begun.
raft::Term LatestTermOf(const TimelineStatus& side) {
  constexpr raft::Term kMax{uint64_t{1} << 62};  // a peer may send anything
  const auto at_start = static_cast<uint64_t>(RevisionOfClock(side.timeline.began));
  return std::clamp(side.last_term, raft::Term(at_start), kMax);
}

// The handshake has a better message for a member that was just restored.
bool HistoriesConflict(const TimelineStatus& own, const TimelineStatus& other) {
  if (IsRefounding(own, other)) return true;
  return own.cluster_id == other.cluster_id && !own.timeline.is_pending() &&
         !other.timeline.is_pending() && HaveForked(own, other);
}

HelloRefused RefusalFor(ForkDecision decision, const TimelineStatus& own,
                        const TimelineStatus& other) {
  if (decision != ForkDecision::kUndecided) {
    return {.reason =
                decision == ForkDecision::kOtherYields ? Refusal::kMustYield : Refusal::kPeerYields,
            .timeline_status = std::make_shared<const pintlepb::TimelineStatus>(ToProto(own))};
  }
  const std::string both = absl::StrCat(own.member.name, " and ", other.member.name);
  if (IsRefounding(own, other))
    return {
        .text =
            both +
            " belong to clusters that were founded separately. Run `pintle member add` on each "
            "member of the one that you give up; it saves that member's writes as a backup first"};
  if (own.timeline.id == other.timeline.id) {
    if (ListsOtherDataDir(own, other))
      return {Refusal::kOtherDataDir, OtherDataDirText(raft::MemberId(other.member.id))};
    return {.text = both +
                    " have committed different writes. Start all members; if there is still no "
                    "quorum, stop one of the two and run `pintle member recover` on the other"};
  }
  return {
      .text = both +
              " are on different timelines, and it is not decided yet which of them keeps serving",
      .dials_back = own.is_complete && other.is_complete && DefersTo(own, other)};
}

}  // namespace

TimelineKeeper::TimelineKeeper(const Dependencies& dependencies, uint64_t recovered_as)
    : deps_(dependencies),
      file_(deps_.environment.files, deps_.data_dir.path(), deps_.environment.clock,
            deps_.store_mailbox),
      id_(recovered_as),
      id_known_at_(Now()) {}

absl::Duration TimelineKeeper::grace() const {
  return 3 * std::max(deps_.options.election_timeout(), absl::Seconds(1));
}

absl::Status TimelineKeeper::Start() {
  const TimelineStatus saved = file_.Load();
  PINTLE_ASSIGN_OR_RETURN(const std::optional<Fork> fork,
                          ReadFork(deps_.files, deps_.data_dir.path()));
  const base::MutexLock lock(mutex_);
  log_ = {.epochs = saved.epochs, .history = saved.history};
  noted_id_ = saved.timeline.id;
  began_by_ = Now() - saved.age;
  if (saved.data_age) data_began_ = Now() - *saved.data_age;
  if (deps_.data_dir.created()) data_began_ = Now();
  apart_ = saved.apart;
  if (Id() != 0 || noted_id_ != 0) was_member_at_ = Now();
  // The first tick that saves comes only once the member is listed. If it were restarted with
  // another token before that, its data would claim the new token for the old cluster.
  if (saved.member.id == 0) file_.Update(TimelineStatusLocked());
  if (!fork) return absl::OkStatus();
  if (id_ != 0 && fork->own.timeline.id != id_)  // it has been recovered since
    return deps_.files.Remove(ForkPath(deps_.data_dir.path()));
  fork_ = fork;
  if (fork->is_apart()) NoteApart(fork->other.timeline.id);
  rival_ = fork->own.rival;
  round_ = fork->own.round;
  if (!HasYielded()) return absl::OkStatus();
  return base::WithAdvice(absl::FailedPreconditionError(fork->Text()), fork->Advice());
}

// A member that joins replays earlier timelines, but is listed only in its own.
uint64_t TimelineKeeper::Id() const {
  if (id_ == 0 && deps_.cluster.recorded() &&
      deps_.cluster.list()->Find(deps_.options.member_id) != nullptr) {
    id_ = deps_.cluster.timeline()->id;
    id_known_at_ = Now();
  }
  if (id_ != 0 && id_ != noted_id_) {
    noted_id_ = id_;
    began_by_ = Now();
    apart_.clear();
  }
  return id_;
}

void TimelineKeeper::Tick() {
  const base::MutexLock lock(mutex_);
  // Id() must be known before a repair empties the store.
  if (Id() != 0 && !HasYielded()) file_.Update(TimelineStatusLocked());
  if (!deps_.lifecycle.InStep()) return;
  const absl::Time now = Now();
  if (now - last_served_ > ServingRun::kMaxPause) run_began_ = now;
  last_served_ = was_member_at_ = now;
}

void TimelineKeeper::SetLog(const LogSummary& log) {
  const base::MutexLock lock(mutex_);
  log_ = log;
}

bool TimelineKeeper::IsFarBehind(raft::MemberId peer) const {
  const base::MutexLock lock(mutex_);
  const auto found = oldest_.find(peer.value());
  if (found == oldest_.end()) return false;
  const auto [epoch, term] = found->second;
  if (const EpochChain& own = log_.epochs.chain; !own.empty() && epoch != 0)
    return own.epochs.back().number < epoch;
  return !log_.history.committed.empty() && log_.history.last().term < term;
}

// Of several proposals, the first that is committed counts.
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
  return TimelineStatusLocked();
}

TimelineStatus TimelineKeeper::TimelineStatusLocked() const {
  const MemberOptions& options = deps_.options;
  const std::shared_ptr<const Timeline> stored = deps_.cluster.timeline();
  const uint64_t id = Id();
  TimelineStatus own{.cluster_id = options.cluster_id,
                     .member = {.id = options.member_id,
                                .name = options.name,
                                .peer_urls = options.peer_urls,
                                .data_dir = deps_.data_dir.id()},
                     .timeline = stored->id == id ? *stored : Timeline{.id = id},
                     .is_complete = id != 0 && stored->id == id && !deps_.lifecycle.repairing(),
                     .revision = deps_.store.view()->revision(),
                     .is_alone = deps_.cluster.list()->members.size() == 1,
                     .in_step = deps_.lifecycle.InStep() && !HasYielded(),
                     .rival = rival_,
                     .round = round_,
                     .age = Now() - began_by_,
                     .apart = apart_,
                     .epochs = log_.epochs,
                     .history = log_.history,
                     .last_term = log_.last_term,
                     .refuted_term = log_.refuted_term};
  // The summary is a tick old, and has no epochs until a restored timeline has begun.
  if (own.is_complete && stored->kind == Timeline::Kind::kRestored && own.epochs.chain.empty()) {
    // Until the end of that batch, these are still the backup's.
    const EpochChain applied = deps_.cluster.epochs();
    if (!applied.empty() && applied.epochs.back().id == deps_.cluster.epoch_id())
      own.epochs.chain = applied;
  }
  // The counts of writes should be exact too.
  if (EpochChain& chain = own.epochs.chain;
      !chain.empty() && chain.epochs.back().id == deps_.cluster.epoch_id())
    chain.end.revision = std::max(chain.end.revision, own.revision);
  for (const raft::MemberId voter : deps_.cluster.voters()) own.voters.push_back(voter.value());
  if (own.is_complete) own.listed = SummaryOf(*deps_.cluster.list(), options.founders);
  file_.AddBeginning(options.token, own);
  const absl::Time now = Now();
  // A restore or a recovery continues older data.
  if (data_began_ && own.timeline.kind == Timeline::Kind::kFirst) own.data_age = now - *data_began_;
  own.is_settled =
      (own.in_step && (own.is_alone || !heard_.empty())) || now - id_known_at_ >= grace();
  if (now - last_served_ <= ServingRun::kMaxPause)
    own.run = ServingRun{.length = now - run_began_, .pause = now - last_served_};
  return own;
}

std::optional<HelloRefused> TimelineKeeper::Review(const TimelineStatus& other) {
  const base::MutexLock lock(mutex_);
  const TimelineStatus own = TimelineStatusLocked();
  if (!AreRelated(own, other)) return std::nullopt;
  NoteOldest(other);
  if (own.timeline.id == 0 || other.timeline.id == 0) {
    std::optional<HelloRefused> refused =
        own.timeline.id == 0 ? std::nullopt : ReviewWithoutTimeline(other);
    if (refused || !HistoriesConflict(own, other)) return refused;
    return HelloRefused{.text = absl::StrCat(own.member.name, " and ", other.member.name,
                                             " have committed different writes")};
  }
  if (other.timeline.id == own.timeline.id && !HistoriesConflict(own, other)) {
    LearnFromPeer(other);
    return std::nullopt;
  }
  const ForkDecision decision = DecisionOn(own, other, /*has_dialed=*/true);
  Follow(decision, own, other);
  return RefusalFor(decision, decision == ForkDecision::kApart ? TimelineStatusLocked() : own,
                    other);
}

bool TimelineKeeper::SharesHistory(const TimelineStatus& peer) {
  const base::MutexLock lock(mutex_);
  const TimelineStatus own = TimelineStatusLocked();
  NoteOldest(peer);
  if (HistoriesConflict(own, peer)) {
    Follow(DecisionOn(own, peer, /*has_dialed=*/false), own, peer);
    return false;
  }
  if (own.timeline.id != 0 && own.timeline.id == peer.timeline.id) LearnFromPeer(peer);
  return true;
}

void TimelineKeeper::NoteOldest(const TimelineStatus& peer) {
  if (oldest_.size() == kMaxNotedMembers) oldest_.clear();  // each peer reports once a second
  const EpochChain& chain = peer.epochs.chain;
  oldest_[peer.member.id] = {chain.empty() ? 0 : chain.epochs.front().number,
                             peer.history.ForgottenBefore()};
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

// Its timeline status does not show the conflict.
void TimelineKeeper::YieldToLeader(raft::MemberId leader) {
  const base::MutexLock lock(mutex_);
  const TimelineStatus own = TimelineStatusLocked();
  if (own.in_step || own.timeline.id == 0 || HasYielded()) return;
  TimelineStatus other{.member = {.id = leader.value(), .name = "the leader"},
                       .timeline = own.timeline};
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  if (const ClusterMember* listed = list->Find(leader.value())) other.member = *listed;
  Conclude(Fork::Outcome::kYielded, own, other);
}

// A recovery keeps one member's ID. If that member has run here since, its data exists twice.
bool TimelineKeeper::IsCopy(const TimelineStatus& other) const {
  const Timeline& timeline = other.timeline;
  if (timeline.kind != Timeline::Kind::kRecovered || !other.in_step || timeline.ancestors.empty() ||
      timeline.ancestors.front().id != id_)
    return false;
  const absl::Time since = Now() - std::min(grace(), other.age / 2);
  for (const auto& [peer, time] : heard_) {
    if (time > since && std::ranges::count(other.voters, peer) > 0) return true;
  }
  return std::ranges::count(other.voters, deps_.options.member_id) > 0;
}

ForkDecision TimelineKeeper::DecisionOn(const TimelineStatus& own, const TimelineStatus& other,
                                        bool has_dialed) const {
  if (HasYielded()) return ForkDecision::kUndecided;
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  const ClusterMember* listed = list->Find(other.member.id);
  const std::vector<std::string>& urls = other.member.peer_urls;
  return Judge(own, other,
               {.grace = grace(),
                .stopped = stopped_,
                .other_has_dialed = has_dialed,
                .other_is_elsewhere = has_dialed && listed != nullptr && !urls.empty() &&
                                      std::ranges::count(listed->peer_urls, urls.front()) == 0,
                .other_is_copy = IsCopy(other)});
}

void TimelineKeeper::Follow(ForkDecision decision, const TimelineStatus& own,
                            const TimelineStatus& other) {
  if (decision == ForkDecision::kOwnYields) Conclude(Fork::Outcome::kYielded, own, other);
  // A member that has stopped can be recovered again, and then has a later term.
  const bool is_new_rival = fork_ && fork_->other.timeline.id != other.timeline.id &&
                            LatestTermOf(fork_->other) < LatestTermOf(other);
  if (decision == ForkDecision::kOtherYields && stopped_.size() < kMaxNotedMembers &&
      (stopped_.insert(other.member.id).second || is_new_rival))
    Conclude(Fork::Outcome::kKeptServing, own, other);
  if (decision != ForkDecision::kApart) return;
  NoteApart(other.timeline.id);
  const absl::Time now = Now();
  // When one of several has gone, the report must name another.
  if (std::ranges::any_of(met_apart_,
                          [now](const auto& met) { return now - met.second > kApartReportedFor; }))
    met_apart_.clear();
  if (met_apart_.insert_or_assign(other.timeline.id, now).second || !fork_ ||
      (!fork_->is_apart() && own.age - fork_->own.age > kApartReportedFor))
    Conclude(Fork::Outcome::kKeptServing, TimelineStatusLocked(), other);
}

void TimelineKeeper::NoteApart(uint64_t timeline) {
  if (std::ranges::count(apart_, timeline) > 0) return;
  if (apart_.size() >= TimelineStatus::kMaxApart) apart_.erase(apart_.begin());
  apart_.push_back(timeline);
}

// The other checks would stop such a member for good, although it may soon be part of a quorum.
std::optional<HelloRefused> TimelineKeeper::ReviewWithoutTimeline(
    const TimelineStatus& other) const {
  const ClusterMember& peer = other.member;
  if (std::ranges::count(deps_.cluster.timeline()->dropped, peer.id, &ClusterMember::id) > 0)
    return HelloRefused{.text = "a recovery has dropped " + peer.name};
  if (!other.timeline.is_pending()) return std::nullopt;
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  const ClusterMember* known = list->Find(peer.id);
  const bool had_other_data = known != nullptr && known->data_dir != storage::DataDirId{} &&
                              known->data_dir != peer.data_dir;
  if (!had_other_data && !list->WasRemoved(peer.id)) return std::nullopt;
  return HelloRefused{.text = absl::StrCat(peer.name, " was restored from a backup, but ",
                                           deps_.options.name,
                                           " was not. Restore all members from the same file, or "
                                           "stop that member and run `pintle member replace ",
                                           base::ShellWord(peer.name), "` there")};
}

// So that a run outlasts a rolling restart.
void TimelineKeeper::LearnFromPeer(const TimelineStatus& peer) {
  if (peer.round > round_) {
    rival_ = peer.rival;
    round_ = peer.round;
  }
  const absl::Time now = Now();
  began_by_ = std::min(began_by_, now - peer.age);
  for (const uint64_t timeline : peer.apart) {
    // Otherwise two full lists would displace each other's entries for ever.
    if (apart_.size() < TimelineStatus::kMaxApart) NoteApart(timeline);
  }
  if (deps_.cluster.list()->Find(peer.member.id) != nullptr) heard_[peer.member.id] = now;
  stopped_.erase(peer.member.id);  // its earlier disk has returned
  if (!peer.run) return;
  const bool has_run = now - last_served_ <= ServingRun::kMaxPause;
  run_began_ = std::min(has_run ? run_began_ : now, now - peer.run->length);
  last_served_ = std::max(last_served_, now - peer.run->pause);
}

void TimelineKeeper::Refused(const HelloRefused& refused) {
  const base::MutexLock lock(mutex_);
  if (!refused.has_timeline_status()) {
    // No quorum follows a member that was really removed, or has lost its data.
    const bool is_about_membership =
        refused.reason == Refusal::kRemoved || refused.reason == Refusal::kOtherDataDir;
    if ((!is_about_membership || Now() - was_member_at_ >= grace()) && MayStop())
      deps_.environment.host.MustStop(refused.reason, refused.text);
    return;
  }
  TimelineStatus other;
  if (!FromProto(*refused.timeline_status, other) || HasYielded()) return;
  const TimelineStatus own = TimelineStatusLocked();
  if (own.timeline.id == other.timeline.id && !HistoriesConflict(own, other)) return;
  if (refused.reason == Refusal::kPeerYields)
    return Follow(other.IsApartFrom(own) ? ForkDecision::kApart : ForkDecision::kOtherYields, own,
                  other);
  const ForkDecision decision = DecisionOn(own, other, /*has_dialed=*/false);
  if (decision != ForkDecision::kOtherYields) Follow(decision, own, other);
}

void TimelineKeeper::Conclude(Fork::Outcome outcome, const TimelineStatus& own,
                              const TimelineStatus& other) {
  const bool yields = outcome == Fork::Outcome::kYielded;
  if (yields && !MayStop()) return;
  fork_ = Fork{outcome, deps_.environment.clock.WallTime(), own, other};
  const std::string message = absl::StrCat(fork_->Text(), ". ", fork_->Advice());
  // Without the file, the timelines meet again after a restart.
  const absl::Status written = WriteFork(deps_.files, deps_.data_dir.path(), *fork_);
  if (!written.ok()) base::LogError("cannot record that timelines met: {}", written.ToString());
  if (yields) return deps_.environment.host.MustStop(Refusal::kMustYield, message);
  base::LogWarning("{}", message);
}

bool TimelineKeeper::HasYielded() const {
  return fork_ && fork_->outcome == Fork::Outcome::kYielded;
}

raft::Term TimelineKeeper::TermAboveRival(raft::Term own) const {
  const base::MutexLock lock(mutex_);
  if (!fork_ || HasYielded() || fork_->is_apart() || fork_->reuses_revisions() ||
      fork_->own.cluster_id != fork_->other.cluster_id)
    return {};
  raft::Term rival = LatestTermOf(fork_->other);
  // When this side yielded, the other one raised its term in the same way.
  if (fork_->outcome == Fork::Outcome::kResumed)
    rival = std::max(rival, LatestTermOf(fork_->own) + kRivalTermMargin);
  return own <= rival ? rival + kRivalTermMargin : raft::Term{};
}

std::optional<Fork> TimelineKeeper::open_fork() const {
  const base::MutexLock lock(mutex_);
  if (!fork_ || fork_->outcome != Fork::Outcome::kKeptServing) return std::nullopt;
  if (fork_->is_apart()) {
    const auto met = met_apart_.find(fork_->other.timeline.id);
    return met != met_apart_.end() && Now() - met->second <= kApartReportedFor ? fork_
                                                                               : std::nullopt;
  }
  if (Now() - began_by_ - fork_->own.age > kForkReportedFor) return std::nullopt;
  const ClusterMember& stopped = fork_->other.member;
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  const bool has_rejoined = std::ranges::any_of(list->members, [&](const ClusterMember& each) {
    return each.name == stopped.name && each.data_dir != storage::DataDirId{} &&
           each.data_dir != stopped.data_dir;
  });
  const bool was_removed_since =
      std::ranges::count(fork_->own.voters, stopped.id) > 0 && list->WasRemoved(stopped.id);
  if (has_rejoined || was_removed_since) return std::nullopt;
  Fork fork = *fork_;
  fork.NoteRunning(TimelineStatusLocked());
  return fork;
}

}  // namespace pintle::server::replica
