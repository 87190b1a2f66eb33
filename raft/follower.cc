#include "raft/follower.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "raft/membership.h"

namespace pintle::raft {
namespace {

// Without a gap behind `previous`, terms never falling and none from the future, conf changes
// readable: anything else is not from a leader.
bool IsWellFormed(const AppendEntries& append, Term term) {
  EntryId last = append.previous;
  for (const Entry& entry : append.entries) {
    if (entry.id.index != last.index + 1 || entry.id.term < last.term) return false;
    ConfChange change;
    if (entry.kind == EntryKind::kConfChange && !DecodeConfChange(entry.bytes(), change)) {
      return false;
    }
    last = entry.id;
  }
  return last.term <= term;
}

}  // namespace

Follower::Follower(Core& core, MemberId leader)
    : leader_(leader), timeout_ticks_(core.RandomElectionTimeout()), reads_(core.config) {}

bool Follower::InLease(const Core& core) const {
  return leader() != kNoMember && elapsed_ticks_ < core.config.election_ticks;
}

void Follower::Follow(Core&, MemberId leader) {
  if (leader_ != kNoMember && leader_ != leader) {
    // Members whose disks were rolled back can use a term again. Continue as after a restart.
    PINTLE_CHECK(leader_gone_, "two leaders in one term");
    agreed_index_ = Index{};
  }
  leader_ = leader;
  leader_gone_ = false;
  elapsed_ticks_ = 0;
}

void Follower::LeaderGone(MemberId peer) {
  if (leader_ != kNoMember && leader_ == peer) leader_gone_ = true;
}

void Follower::SnapshotRestored(Core& core, Index index) { Agree(core, index); }

// An acknowledgement promises that what it speaks of is on our disk.
void Follower::Agree(Core& core, Index index) {
  agreed_index_ = std::max(agreed_index_, index);
  if (leader_ == kNoMember) return;
  const AppendEntriesResponse response{.match_index = index,
                                       .needs_snapshot = core.store_behind_log()};
  core.Send(leader_, response, Durability::kAfterPersist);
}

Transition Follower::Tick(Core& core) {
  core.outbox.Drop(reads_.TakeExpired());
  if (elapsed_ticks_ < timeout_ticks_) ++elapsed_ticks_;
  // Who may not campaign does not begin anew: a leader that is silent is protected no longer. A
  // learner's vote may be what a configuration that it does not hold yet is waiting for.
  // If it is doubtful, it has to lower its floor before it can give that vote.
  const bool asks = core.promotable() || (core.conf_known() && core.doubtful());
  if (elapsed_ticks_ < timeout_ticks_) return Transition::kStay;
  if (!asks) {
    LeaderGone(leader_);  // or it would report a leader throughout a loss of quorum
    return Transition::kStay;
  }
  elapsed_ticks_ = 0;
  return Transition::kPreCampaign;
}

ProposeResult Follower::Propose(Core& core, Payload payload) {
  if (leader() == kNoMember) return {ProposeOutcome::kNoLeader, {}};
  const size_t bytes = payload->size() + Entry::kOverheadBytes;
  if (forward_bytes_ + bytes > core.config.max_append_bytes) FlushForwards(core);
  forwards_.push_back(std::move(payload));
  forward_bytes_ += bytes;
  return {ProposeOutcome::kForwarded, {}};
}

void Follower::ReadIndex(Core& core, ReadId id) {
  if (leader() == kNoMember || !reads_.Add(id)) core.outbox.Drop({id});
}

void Follower::FlushForwards(Core& core) {
  if (forwards_.empty()) return;
  core.Send(leader_, ForwardedProposal{core.NextRequest(), std::move(forwards_)}, Durability::kNow);
  forwards_.clear();
  forward_bytes_ = 0;
}

void Follower::Flush(Core& core) {
  FlushForwards(core);
  if (!reads_.HasGathered()) return;
  const RequestId id = core.NextRequest();
  reads_.Asked(id);
  core.Send(leader_, ReadIndexRequest{id}, Durability::kNow);
}

void Follower::End(Core& core) {
  FlushForwards(core);
  core.outbox.Drop(reads_.All());
}

// Thesis §3.5.
Transition Follower::Handle(Core& core, const Message& envelope, const AppendEntries& append) {
  if (!IsWellFormed(append, core.term())) return Transition::kStay;
  RaftLog& log = core.log;
  if (append.previous.index < log.commit_index()) {
    // Late: all that it could say up to here is committed, so it is equal. The owner keeps
    // leaders of another history away (server/replica/timelines/history_guard.h).
    Agree(core, log.commit_index());
    return Transition::kStay;
  }
  if (!log.Has(append.previous)) {
    const EntryId hint = log.LastPossibleMatch(append.previous);
    const AppendEntriesResponse refusal{.rejected = true,
                                        .rejected_index = append.previous.index,
                                        .hint = hint,
                                        .needs_snapshot = core.store_behind_log()};
    core.Send(envelope.from, refusal, Durability::kNow);
    return Transition::kStay;
  }
  core.Merge(append.previous, append.entries);
  const Index last_agreed = append.previous.index + append.entries.size();
  const Index committed = std::min(append.commit_index, last_agreed);
  // It only tells that what we have acknowledged is committed: nobody waits for an answer.
  const bool only_tells =
      append.entries.empty() && last_agreed <= agreed_index_ && committed > log.commit_index();
  core.CommitTo(committed);
  if (!only_tells) Agree(core, last_agreed);
  return Transition::kStay;
}

Transition Follower::Handle(Core& core, const Message& envelope, const Heartbeat& heartbeat) {
  // The leader never sends an index beyond what we have acknowledged, but that may have been before
  // a restart: a disk that lost it may show an older entry in its place.
  core.CommitTo(std::min(heartbeat.commit_index, agreed_index_));
  const bool lost = core.doubtful() || agreed_index_ < heartbeat.commit_index;
  core.Send(envelope.from, HeartbeatResponse{heartbeat.read_round, lost, core.store_behind_log()},
            Durability::kNow);
  return Transition::kStay;
}

Transition Follower::Handle(Core& core, const Message& envelope,
                            const ReadIndexResponse& response) {
  if (envelope.from != leader_) return Transition::kStay;
  for (const ReadId id : reads_.TakeAnswered(response.id)) {
    core.outbox.read_states.push_back({id, response.read_index});
  }
  return Transition::kStay;
}

Transition Follower::Handle(Core& core, const Message& envelope, const InstallSnapshot&) {
  core.outbox.snapshot_messages.push_back(envelope);
  return Transition::kStay;
}

// Thesis §3.10.
Transition Follower::Handle(Core& core, const Message&, const TimeoutNow&) {
  if (!core.promotable()) return Transition::kStay;
  // A leader that asks this has nobody better, and may be unable to serve for ever: under it no
  // entry of a later term comes, nor does anybody ask for votes.
  return core.doubtful() ? Transition::kSurveyForLeader : Transition::kCampaignForLeader;
}

}  // namespace pintle::raft
