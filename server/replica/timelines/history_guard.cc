#include "server/replica/timelines/history_guard.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/log.h"
#include "proto/pintle/peer.pb.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kExchangeInterval = absl::Seconds(1);
constexpr absl::Duration kForeignFor = absl::Seconds(5);

// Members whose disks were rolled back can elect one. Raft would abort.
bool IsFromSecondLeader(const raft::Message& message, const raft::RawNode& node) {
  const bool is_from_leader = std::holds_alternative<raft::AppendEntries>(message.body) ||
                              std::holds_alternative<raft::Heartbeat>(message.body) ||
                              std::holds_alternative<raft::InstallSnapshot>(message.body) ||
                              std::holds_alternative<raft::TimeoutNow>(message.body);
  if (!is_from_leader || message.term != node.term()) return false;
  const raft::MemberId leader = node.soft_state().leader;
  return leader != raft::kNoMember && leader != message.from;
}

// A snapshot leaves a gap in the history, which could hide a conflict. Two members that have
// committed entries of one term agree on all earlier entries. False: nothing was added.
bool FillGaps(History& own, const History& peer) {
  const raft::EntryId last = own.last();
  if (!peer.committed.contains(last.term) || own.ConflictsWith(peer)) return false;
  const std::string before = EncodeHistory(own);
  for (const auto& [term, range] : peer.committed)
    own.Add(term, {range.first, std::min(range.last, last.index)});
  return EncodeHistory(own) != before;
}

}  // namespace

void HistoryGuard::Start(const raft::RawNode& node, const raft::HardState& logged) {
  history_ = deps_.timelines.standing().history;
  history_.LimitTo(node);
  history_.Extend(node);
  // After a torn write, Raft distrusts the WAL's commit index. But no leader can have replaced an
  // entry of the current term.
  const raft::Index commit = logged.commit_index;
  if (commit > history_.last().index && node.TermAt(commit) == logged.term)
    history_.Add(logged.term, {commit, commit});
  min_read_index_ = history_.last().index;
  deps_.timelines.SetHistory(history_);
}

void HistoryGuard::Tick(const raft::RawNode& node) {
  const raft::Index known = history_.last().index;
  history_.Extend(node);
  const bool has_new_gap = known < std::min(node.first_index() - 1, history_.last().index);
  deps_.timelines.SetHistory(history_);
  const absl::Time now = deps_.clock.Now();
  const raft::MemberId leader = node.soft_state().leader;
  if (leader == raft::kNoMember) min_read_index_ = history_.last().index;
  if (rival_ && node.term() > rival_->term) rival_.reset();
  std::erase_if(foreign_, [now](const auto& peer) { return now - peer.second > kForeignFor; });
  in_dispute_ =
      rival_ || (leader == raft::kNoMember ? !foreign_.empty() : foreign_.contains(leader));
  if (now < next_exchange_ && !has_new_gap) return;
  next_exchange_ = now + kExchangeInterval;
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  for (const ClusterMember& member : list->members) {
    if (member.id != deps_.options.member_id) Exchange(raft::MemberId(member.id), std::nullopt);
  }
}

bool HistoryGuard::Admits(const raft::Message& message, const raft::RawNode& node) {
  if (foreign_.contains(message.from) || IsFromSecondLeader(message, node)) return false;
  if (message.term < node.term()) return true;  // a deposed leader may lack committed entries
  if (rival_ && rival_->id == message.from && rival_->term == message.term) {
    // Without a quorum of its own, it would have stepped down by now.
    if (std::holds_alternative<raft::Heartbeat>(message.body) &&
        deps_.clock.Now() - rival_->since > 2 * deps_.timelines.grace())
      deps_.timelines.YieldToLeader(message.from);
    return false;
  }
  if (Contradicts(message, node)) {
    base::LogError("ignoring leader {:x} of term {}: its log conflicts with this member's history",
                   message.from.value(), message.term.value());
    rival_ = Rival{message.from, message.term, deps_.clock.Now()};
    in_dispute_ = true;
    return false;
  }
  // A lower index is late, or comes from a leader with a shorter log that uses a term again.
  if (const auto* read = std::get_if<raft::ReadIndexResponse>(&message.body))
    return read->read_index >= min_read_index_;
  const auto* chunk = std::get_if<raft::InstallSnapshot>(&message.body);
  if (chunk == nullptr || chunk->transfer_id == checked_transfer_ || history_.committed.empty())
    return true;
  Exchange(message.from, message);
  return false;
}

bool HistoryGuard::Contradicts(const raft::Message& message, const raft::RawNode& node) {
  if (const auto* append = std::get_if<raft::AppendEntries>(&message.body))
    return append->previous != node.last_entry() && Contradicts(*append, node);
  // A read index is that of an entry of the leader's own term.
  if (const auto* read = std::get_if<raft::ReadIndexResponse>(&message.body))
    return history_.Excludes({message.term, read->read_index});
  const auto* chunk = std::get_if<raft::InstallSnapshot>(&message.body);
  return chunk != nullptr && history_.Excludes(chunk->meta.last_entry);
}

bool HistoryGuard::Contradicts(const raft::AppendEntries& append, const raft::RawNode& node) {
  history_.Extend(node);
  if (history_.Excludes(append.previous)) return true;
  std::vector<raft::Entry> own;
  return std::ranges::any_of(append.entries, [&](const raft::Entry& entry) {
    if (history_.Excludes(entry.id)) return true;
    const raft::Index index = entry.id.index;
    if (index < node.first_index() || node.TermAt(index) != entry.id.term) return false;
    own.clear();
    node.ReadLog({index, index}, own);
    return (RequestIdOf(entry) != 0 || RequestIdOf(own.front()) != 0) && entry != own.front();
  });
}

void HistoryGuard::Exchange(raft::MemberId peer, std::optional<raft::Message> chunk) {
  pintlepb::PeerRequest request;
  *request.mutable_standing() = ToProto(deps_.timelines.standing());
  deps_.transport.Ask(peer, request, deps_.options.request_timeout(),
                      [this, chunk = std::move(chunk)](const pintlepb::PeerResponse* response) {
                        if (response == nullptr || !Compare(response->standing()) || !chunk) return;
                        const auto id = std::get<raft::InstallSnapshot>(chunk->body).transfer_id;
                        deps_.loop_mailbox.Post([this, id](Replica&) { checked_transfer_ = id; });
                        deps_.loop_mailbox.Receive(*chunk);
                      });
}

bool HistoryGuard::Compare(const pintlepb::Standing& message) {
  Standing other;
  if (!FromProto(message, other)) return false;
  if (deps_.timelines.SharesHistory(other)) {
    Standing own = deps_.timelines.standing();
    if (own.timeline.id == other.timeline.id && FillGaps(own.history, other.history))
      deps_.loop_mailbox.Post([this, peer = other.history](Replica&) { FillGaps(history_, peer); });
    return true;
  }
  deps_.loop_mailbox.Post([this, peer = raft::MemberId(other.member.id)](Replica&) {
    foreign_[peer] = deps_.clock.Now();
  });
  return true;
}

}  // namespace pintle::server::replica
