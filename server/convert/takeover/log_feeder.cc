#include "server/convert/takeover/log_feeder.h"

#include <algorithm>
#include <future>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "server/convert/takeover/etcd_entry.h"

namespace pintle::server::takeover {
namespace {

// The sender of every message. Which etcd member led does not matter.
constexpr raft::MemberId kEtcdAsLeader{0xe7cd};
constexpr size_t kBatchBytes = size_t{4} << 20;
constexpr absl::Duration kStoreTimeout = absl::Minutes(1);

// `condition` runs on the member's loop, after the messages that were sent before.
absl::Status WaitUntil(replica::Member& member,
                       absl::FunctionRef<bool(const replica::Replica&)> condition) {
  const absl::Time deadline = base::MonotonicNow() + kStoreTimeout;
  for (; base::MonotonicNow() < deadline; absl::SleepFor(absl::Milliseconds(1))) {
    std::promise<bool> promise;
    std::future<bool> holds = promise.get_future();
    member.loop_mailbox().Post(
        [condition, promise = std::move(promise)](replica::Replica& replica) mutable {
          promise.set_value(condition(replica));
        });
    if (holds.get()) return absl::OkStatus();
  }
  return absl::AbortedError("timed out storing etcd's entries: is the disk full?");
}

}  // namespace

absl::StatusOr<bool> LogFeeder::Step() {
  PINTLE_RETURN_IF_ERROR(wal_->ReadMore(EtcdWal::Writer::kRunning));
  const raft::Index committed = std::min(wal_->hard_state().commit_index, wal_->last());
  if (fed_.index < committed) {
    PINTLE_RETURN_IF_ERROR(FeedBatch(committed));
    PINTLE_RETURN_IF_ERROR(WaitUntilStored(fed_.index));
    for (const auto& logins : std::exchange(logins_, {})) {
      if (member_.UserOfToken(logins.front().token))
        member_.AdoptToken(logins.back().token, logins.back().user);
    }
    wal_->DropBefore(fed_.index);
  }
  return fed_.index >= committed;
}

absl::Status LogFeeder::Finish() {
  PINTLE_RETURN_IF_ERROR(wal_->ReadMore(EtcdWal::Writer::kStopped));
  while (fed_.index < wal_->last()) {
    PINTLE_RETURN_IF_ERROR(FeedBatch(wal_->last()));
    PINTLE_RETURN_IF_ERROR(WaitUntilStored({}));
  }
  // A response, unlike a leader's message, raises the term without naming a leader.
  const raft::Term next = Term() + 1;
  Send(next, raft::HeartbeatResponse{});
  return WaitUntil(member_, [next](const replica::Replica& replica) {
    return replica.node().term() == next && replica.IsPersisted();
  });
}

// etcd writes entries before the hard state that has their term.
raft::Term LogFeeder::Term() const {
  const raft::Term last =
      wal_->last() < wal_->first() ? raft::Term() : raft::Term(wal_->At(wal_->last()).term);
  return std::max({wal_->hard_state().term, last, fed_.term});
}

void LogFeeder::Send(raft::Term term, raft::MessageBody body) {
  member_.loop_mailbox().Receive({.from = kEtcdAsLeader,
                                  .to = raft::MemberId(wal_->member_id()),
                                  .term = term,
                                  .body = std::move(body)});
}

absl::Status LogFeeder::FeedBatch(raft::Index last) {
  if (wal_->first() > fed_.index + 1)
    return absl::AbortedError("etcd has received a snapshot, which leaves a gap in its WAL");
  raft::AppendEntries append{.previous = fed_, .commit_index = wal_->hard_state().commit_index};
  for (size_t bytes = 0; fed_.index < last && bytes < kBatchBytes;) {
    const raft::Index index = fed_.index + 1;
    const EtcdWal::Entry& entry = wal_->At(index);
    fed_ = {raft::Term(entry.term), index};
    PINTLE_ASSIGN_OR_RETURN(const std::string data, wal_->DataOf(index));
    absl::StatusOr<raft::Entry> translated = Translated(fed_, entry.type, data, settings_);
    if (!translated.ok()) {
      return absl::AbortedError(
          "etcd's members or, with etcd 3.4, a password changed during the migration");
    }
    if (entry.type == EtcdEntryType::kNormal) v2_keys_.Apply(data);
    if (auto logins = LoginsIn(index, data); !logins.empty()) logins_.push_back(std::move(logins));
    bytes += translated->cost_bytes();
    append.entries.push_back(*std::move(translated));
  }
  Send(Term(), std::move(append));
  return absl::OkStatus();
}

absl::Status LogFeeder::WaitUntilStored(raft::Index applied) {
  return WaitUntil(member_, [this, applied](const replica::Replica& replica) {
    const raft::RawNode& node = replica.node();
    return node.persisted_index() >= fed_.index && node.last_entry() >= fed_ &&
           member_.status().applied_index >= applied.value();
  });
}

}  // namespace pintle::server::takeover
