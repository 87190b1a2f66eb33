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
constexpr absl::Duration kSetAsideInterval = absl::Seconds(10);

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

// Two entries with the same ID. Those of etcd's log and of release 1.2.0 may differ harmlessly.
bool HaveOtherContent(const raft::Entry& a, const raft::Entry& b) {
  const auto is_stamp = [](const raft::Entry& entry) {
    return entry.kind == raft::EntryKind::kNoOp && !entry.bytes().empty();
  };
  return (RequestIdOf(a) != 0 || RequestIdOf(b) != 0 || (is_stamp(a) && is_stamp(b))) && a != b;
}

}  // namespace

void HistoryGuard::Start(const raft::RawNode& node, const raft::HardState& logged) {
  const TimelineStatus saved = deps_.timelines.timeline_status();
  log_ = {.epochs = saved.epochs, .history = saved.history};
  // The file is written independently of the WAL, which may have lost the entry since.
  if (const raft::EntryId last = log_.epochs.last();
      last.index > node.commit_index() && node.TermAt(last.index) != last.term)
    log_.epochs = {};
  log_.history.LimitTo(node);
  // After a torn write, Raft distrusts the WAL's commit index. But no leader can have replaced an
  // entry of the current term.
  const raft::Index commit = logged.commit_index;
  if (commit > log_.history.last().index && node.TermAt(commit) == logged.term)
    log_.history.Add(logged.term, {commit, commit});
  committed_ = std::max(log_.epochs.last(), log_.history.last());
  Summarize(node);
  min_read_index_ = committed_.index;
}

void HistoryGuard::NoteCommit(const raft::RawNode& node) {
  const raft::Index commit = node.commit_index();
  if (const auto term = node.TermAt(commit); term && commit > committed_.index)
    committed_ = {*term, commit};
}

void HistoryGuard::Summarize(const raft::RawNode& node) {
  NoteCommit(node);
  // Until its timeline begins, a restored store has the chain of another log.
  if (!deps_.cluster.timeline()->is_pending()) {
    EpochChain applied = deps_.cluster.epochs();
    // That chain is replaced only at the end of the batch that begins the timeline.
    if (!applied.empty() && applied.epochs.back().id != deps_.cluster.epoch_id()) applied = {};
    log_.epochs.Update(applied, node, committed_.index);
  }
  log_.history.Extend(node);
  log_.last_term = node.last_entry().term;
  if (log_.refuted_term <= log_.last_term) log_.refuted_term = {};
  deps_.timelines.SetLog(log_);
}

void HistoryGuard::Tick(const raft::RawNode& node) {
  const raft::Index saved =
      std::max(node.persisted_index(), raft::Index(deps_.store.durable_sequence().value()));
  log_.has_unsaved_commits = saved < std::exchange(commit_at_last_tick_, node.commit_index());
  const raft::Index known = log_.history.last().index;
  Summarize(node);
  const bool has_new_gap = known < std::min(node.first_index() - 1, committed_.index);
  const absl::Time now = deps_.clock.Now();
  const raft::MemberId leader = node.soft_state().leader;
  if (leader == raft::kNoMember) min_read_index_ = committed_.index;
  if (rival_ && node.term() > rival_->term) rival_.reset();
  std::erase_if(foreign_, [now](const auto& peer) { return now - peer.second > kForeignFor; });
  in_dispute_ = rival_ || now - asked_for_snapshot_at_ <= kForeignFor ||
                (leader == raft::kNoMember ? !foreign_.empty() : foreign_.contains(leader));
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
    log_.refuted_term = message.term;
    in_dispute_ = true;
    return false;
  }
  // A lower index is late, or comes from a leader with a shorter log that uses a term again.
  if (const auto* read = std::get_if<raft::ReadIndexResponse>(&message.body))
    return read->read_index >= min_read_index_;
  if (std::holds_alternative<raft::AppendEntries>(message.body) ||
      std::holds_alternative<raft::Heartbeat>(message.body))
    return message.term == followed_term_ || MayFollow(message, node);
  const auto* chunk = std::get_if<raft::InstallSnapshot>(&message.body);
  if (chunk == nullptr || chunk->transfer_id == checked_transfer_ || committed_ == raft::EntryId{})
    return true;
  Summarize(node);
  Exchange(message.from, message);
  return false;
}

// The leader's log may reach further back than its chain. Raft would then append to this log after
// matching one term and index, which a second history can have too.
bool HistoryGuard::MayFollow(const raft::Message& message, const raft::RawNode& node) {
  // The summary may be from before a snapshot.
  if (deps_.timelines.IsFarBehind(message.from)) Summarize(node);
  if (!deps_.timelines.IsFarBehind(message.from)) {
    const auto* append = std::get_if<raft::AppendEntries>(&message.body);
    if (append != nullptr && node.TermAt(append->previous.index) == append->previous.term)
      followed_term_ = message.term;
    return true;
  }
  asked_for_snapshot_at_ = deps_.clock.Now();
  in_dispute_ = true;
  if (std::holds_alternative<raft::Heartbeat>(message.body)) {
    deps_.transport.Send({{.from = message.to,
                           .to = message.from,
                           .term = message.term,
                           .body = raft::HeartbeatResponse{.needs_snapshot = true}}});
  }
  return false;
}

bool HistoryGuard::Contradicts(const raft::Message& message, const raft::RawNode& node) {
  if (const auto* append = std::get_if<raft::AppendEntries>(&message.body))
    return append->previous != node.last_entry() && Contradicts(*append, node);
  // A read index is that of an entry of the leader's own term.
  if (const auto* read = std::get_if<raft::ReadIndexResponse>(&message.body))
    return Excludes({message.term, read->read_index}, node);
  const auto* chunk = std::get_if<raft::InstallSnapshot>(&message.body);
  return chunk != nullptr && Excludes(chunk->meta.last_entry, node);
}

bool HistoryGuard::Contradicts(const raft::AppendEntries& append, const raft::RawNode& node) {
  if (Excludes(append.previous, node)) return true;
  std::vector<raft::Entry> own;
  return std::ranges::any_of(append.entries, [&](const raft::Entry& entry) {
    if (Excludes(entry.id, node)) return true;
    const raft::Index index = entry.id.index;
    if (index < node.first_index() || node.TermAt(index) != entry.id.term) return false;
    own.clear();
    node.ReadLog({index, index}, own);
    return HaveOtherContent(entry, own.front());
  });
}

// Terms never fall along a log, which decides where the log is compacted.
bool HistoryGuard::Excludes(raft::EntryId entry, const raft::RawNode& node) {
  NoteCommit(node);
  if (entry.term == raft::Term{}) return false;
  if (entry.index > committed_.index) return entry.term < committed_.term;
  const raft::Term own = node.TermAt(entry.index).value_or(raft::Term{});
  return own == raft::Term{} ? entry.term > committed_.term : entry.term != own;
}

void HistoryGuard::Exchange(raft::MemberId peer, std::optional<raft::Message> chunk) {
  pintlepb::PeerRequest request;
  *request.mutable_timeline_status() = ToProto(deps_.timelines.timeline_status());
  deps_.transport.Ask(
      peer, request, deps_.options.request_timeout(),
      [this, chunk = std::move(chunk)](const pintlepb::PeerResponse* response) {
        TimelineStatus other;
        if (response == nullptr || !FromProto(response->timeline_status(), other) ||
            !Compare(other) || !chunk)
          return;
        const bool is_incomparable = AreIncomparable(deps_.timelines.timeline_status(), other);
        deps_.loop_mailbox.Post([this, is_incomparable, chunk = *chunk](Replica& replica) {
          // Entries that it has taken from this leader show that it has this history.
          if (is_incomparable && chunk.term != followed_term_ &&
              set_aside_through_ != replica.node().last_entry())
            return SetAside(chunk, replica.node());
          Accept(chunk);
        });
      });
}

void HistoryGuard::Accept(const raft::Message& chunk) {
  checked_transfer_ = std::get<raft::InstallSnapshot>(chunk.body).transfer_id;
  deps_.loop_mailbox.Receive(chunk);
}

// If this has to wait, or fails, the leader offers its snapshot again.
void HistoryGuard::SetAside(const raft::Message& chunk, const raft::RawNode& node) {
  const raft::EntryId last = node.last_entry();
  if (deps_.clock.Now() < next_set_aside_ || node.persisted_index() < last.index) return;
  next_set_aside_ = absl::InfiniteFuture();
  deps_.snapshot_mailbox.Post([this, chunk, last] {
    const absl::StatusOr<std::string> path = deps_.data_dir.SetAsideUnmatched();
    constexpr char kCause[] =
        "this member is too far behind to compare its history with the leader's";
    if (path.ok()) {
      base::LogWarning("{}, so it sets its data aside in {} before it takes a snapshot", kCause,
                       *path);
    } else {
      base::LogError("{}, and takes no snapshot until it can set its data aside: {}", kCause,
                     path.status().ToString());
    }
    deps_.loop_mailbox.Post([this, chunk, last, is_done = path.ok()](Replica&) {
      next_set_aside_ = deps_.clock.Now() + kSetAsideInterval;
      if (!is_done) return;
      set_aside_through_ = last;
      Accept(chunk);
    });
  });
}

bool HistoryGuard::Compare(const TimelineStatus& other) {
  if (!deps_.timelines.SharesHistory(other)) {
    deps_.loop_mailbox.Post([this, peer = raft::MemberId(other.member.id)](Replica&) {
      foreign_[peer] = deps_.clock.Now();
    });
    return false;
  }
  if (TimelineStatus own = deps_.timelines.timeline_status();
      own.timeline.id == other.timeline.id && own.history.FillGaps(other.history))
    deps_.loop_mailbox.Post(
        [this, peer = other.history](Replica&) { log_.history.FillGaps(peer); });
  return true;
}

}  // namespace pintle::server::replica
