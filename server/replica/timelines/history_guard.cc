#include "server/replica/timelines/history_guard.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/check.h"
#include "base/log.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/timelines/comparison.h"
#include "server/replica/timelines/timeline_status_codec.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kExchangeInterval = absl::Seconds(1);
constexpr absl::Duration kForeignFor = absl::Seconds(5);
constexpr absl::Duration kSetAsideInterval = absl::Seconds(10);

// Members whose disks were rolled back have forgotten their votes, and can elect a second leader of
// one term. Raft takes that for a broken invariant and aborts, so it must not see the message.
bool IsFromSecondLeader(const raft::Message& message, const raft::RawNode& node) {
  const bool is_from_leader = std::holds_alternative<raft::AppendEntries>(message.body) ||
                              std::holds_alternative<raft::Heartbeat>(message.body) ||
                              std::holds_alternative<raft::InstallSnapshot>(message.body) ||
                              std::holds_alternative<raft::TimeoutNow>(message.body);
  if (!is_from_leader || message.term != node.term()) return false;
  const raft::MemberId leader = node.soft_state().leader;
  return leader != raft::kNoMember && leader != message.from;
}

// For two entries with the same ID. Only requests and stamps are compared, because the entries of
// etcd's log and the empty entries of release 1.2.0 may differ between members of one history.
bool HaveOtherContent(const raft::Entry& a, const raft::Entry& b) {
  const auto is_stamp = [](const raft::Entry& entry) {
    return entry.kind == raft::EntryKind::kNoOp && !entry.bytes().empty();
  };
  return (RequestIdOf(a) != 0 || RequestIdOf(b) != 0 || (is_stamp(a) && is_stamp(b))) && a != b;
}

}  // namespace

void HistoryGuard::Start(const raft::RawNode& node, const raft::HardState& logged) {
  log_ = {.epochs = deps_.timelines.timeline_status().epochs};
  // The file is written independently of the WAL, which may have lost the entry since.
  if (const raft::EntryId last = log_.epochs.last();
      last.index > node.commit_index() && node.TermAt(last.index) != last.term)
    log_.epochs = {};
  committed_ = log_.epochs.last();
  // After a torn write, Raft distrusts the WAL's commit index. But no leader can have replaced an
  // entry of the current term.
  const raft::Index commit = logged.commit_index;
  if (commit > committed_.index && node.TermAt(commit) == logged.term)
    committed_ = {logged.term, commit};
  Summarize(node);
  min_read_index_ = committed_.index;
  // A store that is behind its log may still look just restored, although the cluster has run
  // since. A migration checks the content itself, once the members' states have been unified.
  const bool has_run = !deps_.cluster.taking_over() &&
                       committed_.index.value() > deps_.store.durable_sequence().value();
  has_unchecked_data_ =
      log_.epochs.chain.empty() && committed_ != raft::EntryId{} && (has_run || !IsMereCopy());
}

// A migration that has not finished serves clients only once its feature level has been set.
bool HistoryGuard::IsMereCopy() const {
  return deps_.cluster.timeline()->is_pending() ||
         (deps_.cluster.taking_over() && deps_.cluster.list()->feature_level == 0);
}

// Data from before feature level 6 has no epochs, so Raft appends to it once one term and index
// match. If the others' disks were rolled back and they used that term again, the member then has
// their epochs on top of other writes. Only the stores' content can show that, so it is compared at
// once instead of hours later. A store that differs from the majority is set aside and replaced.
void HistoryGuard::CheckOldData(const raft::RawNode& node) {
  if (!has_unchecked_data_ || log_.epochs.chain.empty() ||
      node.soft_state().leader == raft::kNoMember)
    return;
  has_unchecked_data_ = false;
  if (deps_.cluster.voters().size() == 1) return;
  deps_.proposer.ProposeInternal(
      RequestKind::kHashCheck, "",
      [this](const absl::StatusOr<Applied>& applied) { has_unchecked_data_ = !applied.ok(); });
}

void HistoryGuard::NoteCommit(const raft::RawNode& node) {
  const raft::Index commit = node.commit_index();
  if (const auto term = node.TermAt(commit); term && commit > committed_.index)
    committed_ = {*term, commit};
}

void HistoryGuard::Summarize(const raft::RawNode& node) {
  NoteCommit(node);
  log_.epochs.Update(deps_.cluster.epochs_of_timeline(), node, committed_.index);
  log_.last_term = node.last_entry().term;
  if (log_.refuted_term <= log_.last_term) log_.refuted_term = {};
  deps_.timelines.SetLog(log_);
}

void HistoryGuard::Tick(const raft::RawNode& node) {
  const raft::Index saved =
      std::max(node.persisted_index(), raft::Index(deps_.store.durable_sequence().value()));
  log_.has_unsaved_commits = saved < std::exchange(commit_at_last_tick_, node.commit_index());
  Summarize(node);
  CheckOldData(node);
  const absl::Time now = deps_.clock.Now();
  const raft::MemberId leader = node.soft_state().leader;
  if (leader == raft::kNoMember) min_read_index_ = committed_.index;
  if (rival_ && node.term() > rival_->term) rival_.reset();
  std::erase_if(foreign_, [now](const auto& peer) { return now - peer.second > kForeignFor; });
  in_dispute_ = rival_ || now - asked_for_snapshot_at_ <= kForeignFor ||
                (leader == raft::kNoMember ? !foreign_.empty() : foreign_.contains(leader));
  if (now < next_exchange_) return;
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
  // A read index below what this member had committed would give a stale read. Such a response is
  // late, or comes from a leader with a shorter log that uses a term again.
  if (const auto* read = std::get_if<raft::ReadIndexResponse>(&message.body))
    return read->read_index >= min_read_index_;
  if (std::holds_alternative<raft::AppendEntries>(message.body) ||
      std::holds_alternative<raft::Heartbeat>(message.body))
    return message.term == followed_term_ || MayFollow(message, node);
  // A snapshot replaces the store, so its first chunk waits until the histories have been compared.
  // A member that has committed nothing has nothing to lose.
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
  PINTLE_CHECK(message.term >= node.term(), "Admits leaves a deposed leader to Raft");
  // The summary may be from before a snapshot, so it is renewed before a leader is turned away.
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
    PINTLE_CHECK(own.size() == 1, "the log has every entry whose term it knows, but for its base");
    return HaveOtherContent(entry, own.front());
  });
}

// Where the log is compacted, this member no longer knows the entry's term. But terms never fall
// along a log, so an entry before the last committed one cannot have a higher term, nor one after
// it a lower term.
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
        const bool may_lose_writes = SnapshotMayLoseWrites(other);
        deps_.loop_mailbox.Post([this, may_lose_writes, chunk = *chunk](Replica& replica) {
          // Entries that it has taken from this leader show that it has this history.
          if (may_lose_writes && chunk.term != followed_term_ &&
              set_aside_through_ != replica.node().last_entry())
            return SetAside(chunk, replica.node());
          Accept(chunk);
        });
      });
}

bool HistoryGuard::SnapshotMayLoseWrites(const TimelineStatus& leader) const {
  const TimelineStatus own = deps_.timelines.timeline_status();
  // A member that was just restored or migrated has no epochs, but also no writes of its own. Its
  // data is that of the backup, or of etcd's directory, and the snapshot replaces neither.
  return !(own.epochs.chain.empty() && IsMereCopy()) && AreIncomparable(own, leader);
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
      PINTLE_CHECK(next_set_aside_ == absl::InfiniteFuture(), "one copy is made at a time");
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
  return true;
}

}  // namespace pintle::server::replica
