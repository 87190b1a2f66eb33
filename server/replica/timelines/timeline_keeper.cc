#include "server/replica/timelines/timeline_keeper.h"

#include <algorithm>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/log.h"
#include "base/status_macros.h"

namespace pintle::server::replica {
namespace {

// By then, a member that has started has been in contact with the peers that it can reach.
constexpr absl::Duration kSettledAfter = absl::Seconds(3);
constexpr absl::Duration kMeetingReportedFor = absl::Hours(24);
constexpr size_t kMaxStoppedMembers = 256;

}  // namespace

TimelineKeeper::TimelineKeeper(const Dependencies& dependencies, uint64_t recovered_as)
    : deps_(dependencies), started_(Now()), id_(recovered_as) {}

absl::Status TimelineKeeper::Start() {
  Tick();
  PINTLE_ASSIGN_OR_RETURN(const std::optional<Meeting> meeting,
                          ReadMeeting(deps_.files, deps_.data_dir.path()));
  const base::MutexLock lock(mutex_);
  if (!meeting) return absl::OkStatus();
  if (id_ != 0 && meeting->own.timeline.id != id_)  // it has been recovered since
    return deps_.files.Remove(MeetingPath(deps_.data_dir.path()));
  meeting_ = meeting;
  rival_ = meeting->own.rival;
  round_ = meeting->own.round;
  if (!HasYielded()) return absl::OkStatus();
  return base::WithAdvice(absl::FailedPreconditionError(meeting->Text()), meeting->Advice());
}

// A member that joins replays earlier timelines, but is listed only in its own.
uint64_t TimelineKeeper::Id() const {
  if (id_ == 0 && deps_.cluster.recorded() &&
      deps_.cluster.list()->Find(deps_.options.member_id) != nullptr)
    id_ = deps_.cluster.timeline()->id;
  return id_;
}

void TimelineKeeper::Tick() {
  const base::MutexLock lock(mutex_);
  Id();  // before a repair empties the store
  if (!deps_.lifecycle.InStep()) return;
  const absl::Time now = Now();
  if (now - last_served_ > ServingRun::kMaxPause) run_began_ = now;
  last_served_ = now;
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

Standing TimelineKeeper::standing() const {
  const base::MutexLock lock(mutex_);
  return StandingLocked();
}

Standing TimelineKeeper::StandingLocked() const {
  const MemberOptions& options = deps_.options;
  const std::shared_ptr<const Timeline> stored = deps_.cluster.timeline();
  const uint64_t id = Id();
  Standing own{.cluster_id = options.cluster_id,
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
               .round = round_};
  for (const raft::MemberId voter : deps_.cluster.voters()) own.voters.push_back(voter.value());
  const absl::Time now = Now();
  own.is_settled = own.in_step || now - started_ >= kSettledAfter;
  if (now - last_served_ <= ServingRun::kMaxPause)
    own.run = ServingRun{.length = now - run_began_, .pause = now - last_served_};
  return own;
}

std::optional<HelloRefused> TimelineKeeper::Review(std::string_view encoded) {
  Standing other;
  if (!DecodeStanding(encoded, other)) return std::nullopt;
  const base::MutexLock lock(mutex_);
  const Standing own = StandingLocked();
  if (own.timeline.id == 0 || !AreRelated(own, other)) return std::nullopt;
  if (other.timeline.id == 0) return ReviewWithoutTimeline(other);
  if (other.timeline.id == own.timeline.id) {
    LearnFromPeer(other);
    return std::nullopt;
  }
  const Verdict verdict = HasYielded()
                              ? Verdict::kUndecided
                              : Judge(own, other, stopped_, deps_.environment.clock.WallTime());
  if (verdict == Verdict::kUndecided) {
    return HelloRefused{
        .text = absl::StrCat(own.member.name, " and ", other.member.name,
                             " are on different timelines, and it is not decided "
                             "yet which of them keeps serving"),
        .dials_back = other.is_complete && !HasYielded() && IsNewer(other.timeline, own.timeline)};
  }
  const bool yields = verdict == Verdict::kOwnYields;
  Conclude(yields ? Meeting::Outcome::kYielded : Meeting::Outcome::kKeptServing, own, other);
  return HelloRefused{yields ? Refusal::kPeerYields : Refusal::kMustYield, EncodeStanding(own)};
}

// The other checks would stop such a member for good, although it may soon be part of a quorum.
std::optional<HelloRefused> TimelineKeeper::ReviewWithoutTimeline(const Standing& other) const {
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
                                           peer.name, "` there")};
}

// So that a run outlasts a rolling restart.
void TimelineKeeper::LearnFromPeer(const Standing& peer) {
  if (peer.round > round_) {
    rival_ = peer.rival;
    round_ = peer.round;
  }
  if (!peer.run) return;
  const absl::Time now = Now();
  const bool has_run = now - last_served_ <= ServingRun::kMaxPause;
  run_began_ = std::min(has_run ? run_began_ : now, now - peer.run->length);
  last_served_ = std::max(last_served_, now - peer.run->pause);
}

void TimelineKeeper::Refused(Refusal reason, std::string_view encoded) {
  Standing other;
  if (!DecodeStanding(encoded, other)) return;
  const base::MutexLock lock(mutex_);
  if (HasYielded()) return;
  const bool yields = reason == Refusal::kMustYield;
  Conclude(yields ? Meeting::Outcome::kYielded : Meeting::Outcome::kKeptServing, StandingLocked(),
           other);
}

void TimelineKeeper::Conclude(Meeting::Outcome outcome, const Standing& own,
                              const Standing& other) {
  const bool yields = outcome == Meeting::Outcome::kYielded;
  if (!yields &&
      (stopped_.size() >= kMaxStoppedMembers || !stopped_.insert(other.member.id).second))
    return;
  meeting_ = Meeting{outcome, deps_.environment.clock.WallTime(), own, other};
  const std::string message = absl::StrCat(meeting_->Text(), ". ", meeting_->Advice());
  // Without the file, the timelines meet again after a restart.
  const absl::Status written = WriteMeeting(deps_.files, deps_.data_dir.path(), *meeting_);
  if (!written.ok()) base::LogError("cannot record that timelines met: {}", written.ToString());
  if (yields) return deps_.environment.host.MustStop(Refusal::kMustYield, message);
  base::LogWarning("{}", message);
}

bool TimelineKeeper::HasYielded() const {
  return meeting_ && meeting_->outcome == Meeting::Outcome::kYielded;
}

std::optional<Meeting> TimelineKeeper::open_meeting() const {
  const base::MutexLock lock(mutex_);
  if (!meeting_ || meeting_->outcome != Meeting::Outcome::kKeptServing ||
      deps_.environment.clock.WallTime() - meeting_->time > kMeetingReportedFor)
    return std::nullopt;
  const ClusterMember& stopped = meeting_->other.member;
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  const bool has_rejoined = std::ranges::any_of(list->members, [&](const ClusterMember& each) {
    return each.name == stopped.name && each.data_dir != storage::DataDirId{} &&
           each.data_dir != stopped.data_dir;
  });
  const bool was_removed_since =
      std::ranges::count(meeting_->own.voters, stopped.id) > 0 && list->WasRemoved(stopped.id);
  return has_rejoined || was_removed_since ? std::nullopt : meeting_;
}

}  // namespace pintle::server::replica
