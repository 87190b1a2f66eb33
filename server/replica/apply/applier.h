// Applier: from committed entries to the store, the watchers, and those who wait. The only place
// that sees raft, kv and watch together.
//
// Order within one batch, which every guarantee rests on:
//   1. store.Apply of each entry, in log order
//   2. store.Write: the changes and the raft index in one atomic backend batch
//   3. hub.Publish: watchers have the events
//   4. store.Publish: the revision becomes readable
//   5. answers: proposals by request id, then reads that waited for this index
// Thread: apply. Errors: a batch that could not be written has not happened for anybody
// (store_repair.h says what follows); the store takes nothing more.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/store.h"
#include "raft/entry.h"
#include "server/replica/apply/apply_timer.h"
#include "server/replica/apply/simple_tokens.h"
#include "server/replica/clock.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/core/apply_progress.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/proposals.h"
#include "server/replica/core/read_gate.h"
#include "server/replica/counters.h"
#include "server/replica/feature_level.h"
#include "server/replica/integrity/checkpoint.h"
#include "server/replica/integrity/integrity.h"
#include "server/replica/integrity/store_scanner.h"
#include "server/replica/leases/lessor.h"
#include "server/replica/snapshots/store_freezer.h"
#include "server/replica/space/space_sharing.h"
#include "server/replica/store/chain_history.h"
#include "server/replica/time/journal.h"
#include "watch/hub.h"

namespace pintle::server::replica {

class Applier {
 public:
  struct Dependencies {
    kv::Store& store;
    ChainHistory& chain;
    watch::Hub& hub;
    Cluster& cluster;
    JournalWriter& journal;
    SpaceRecord& space_record;
    SpaceSharing& space_sharing;
    Lessor& lessor;
    SimpleTokens& tokens;
    Proposals& proposals;
    ReadGate& reads;
    const Clock& clock;
    MemberCounters& counters;
    MemberHost& host;
    Integrity& integrity;
    StoreScanner& scanner;
    StoreFreezer& freezer;
    ApplyProgress& apply_progress;
    LoopMailbox& loop_mailbox;
    Delays& delays;
  };
  // `last_index`: the end of the log at the start; the tokens of the entries up to there are lost.
  Applier(const Dependencies& dependencies, raft::Index last_index);

  // For checkers: is shown each batch before anybody else hears of it.
  using Observer = std::function<void(std::span<const raft::Entry>)>;
  void SetObserver(Observer observer) { observer_ = std::move(observer); }

  // kQuick: up to the first entry that would take long, or need the disk. kAll: up to the first
  // that needs an unreadable record.
  enum class Pace { kQuick, kAll };
  // `entries`: not empty, following on what was applied before. Returns how many are applied.
  absl::StatusOr<size_t> Apply(std::span<const raft::Entry> entries, Pace pace);
  // The last Apply ended because of the memory that its changes take. Small entries can each delete
  // many keys or copy large values, and one batch of them would hold it all at once.
  bool batch_was_full() const {
    constexpr size_t kMaxBatchBytes = size_t{32} << 20;
    return event_bytes_ >= kMaxBatchBytes;
  }

  // One slice of compaction's physical side; true while there is more. At its end, who asked for a
  // physical compaction is answered.
  absl::StatusOr<bool> CompactSlice();

  // The newest published state. Any thread.
  std::shared_ptr<const kv::ReadView> view() const { return deps_.store.view(); }

 private:
  struct Answer {
    Answer(uint64_t id, Applied&& applied) : request_id(id), result(std::move(applied)) {}
    Answer(uint64_t id, const absl::Status& error) : request_id(id), result(error) {}

    uint64_t request_id;
    absl::StatusOr<Applied> result;
  };

  bool ApplyOne(const raft::Entry& entry, Pace pace);
  bool ApplyProposal(std::string_view payload, bool joint, raft::EntryId id, Pace pace);
  void FinishMemberChange(const raft::EntryId& id);
  bool ApplyCommand(const DecodedProposal& proposal, raft::EntryId id, Pace pace);
  void ApplyToCluster(const ClusterRequest& request, raft::EntryId id);
  void ApplyNoOp(const raft::Entry& entry);
  void JournalChanges(int64_t revision, raft::Index index);
  void EndEntry(raft::EntryId id);
  void Follow(RequestKind kind, const kv::Command& command,
              const absl::StatusOr<kv::CommandResult>& result, raft::Index index);
  void AddAnswer(const DecodedProposal& proposal, raft::EntryId id,
                 absl::StatusOr<kv::CommandResult>&& result, kv::ReadPlanPtr&& unread = nullptr);
  void FollowLeases(RequestKind kind, const kv::CommandResult& result, const kv::Command& command);
  void FollowAuth(const kv::auth::Request& request, raft::Index index);
  void AnswerAll(raft::Index applied_index);
  void ProposeLostAgain(raft::Term no_op_term);

  const Dependencies deps_;
  raft::Index tokens_after_;
  Observer observer_;
  ApplyTimer timer_;
  // Of the batch under way.
  std::vector<kv::Event> events_;
  size_t event_bytes_ = 0;
  std::vector<Answer> answers_;  // to this member's requests
  std::vector<uint64_t> answer_ids_;
  std::vector<Checkpoint> checkpoints_;
  std::vector<kv::KvHashSpan> compacted_;
  bool raised_revision_ = false;
  raft::Term no_op_term_;  // the newest leader whose no-op was in it
  // Physical compactions whose records are not all deleted yet (Proposals::WaitOn).
  std::vector<Answer> compactions_;
  std::optional<absl::Time> compacting_since_;  // records are being deleted
};

}  // namespace pintle::server::replica
