// StoreImpl: the store over one backend, from Load to the end of that content. Everything here is
// the apply thread's; what other threads reach is SharedState and views.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "kv/byte_source.h"
#include "kv/mvcc/compaction.h"
#include "kv/mvcc/quick.h"
#include "kv/mvcc/store_view.h"
#include "kv/mvcc/working_state.h"
#include "kv/mvcc/write_txn.h"
#include "kv/store.h"

namespace pintle::kv {

class StoreImpl {
 public:
  StoreImpl(std::shared_ptr<SharedState> shared, const StoreOptions& options);
  ~StoreImpl();
  StoreImpl(const StoreImpl&) = delete;
  StoreImpl& operator=(const StoreImpl&) = delete;

  // Fills the state from the backend, or from the file and what is newer.
  absl::Status Load(const ByteSource& index_file);

  Sequence sequence() const { return written_.sequence; }
  uint64_t term() const { return written_.term; }
  uint64_t hash() const { return written_.hash; }
  const std::shared_ptr<SharedState>& shared() const { return shared_; }

  int64_t size_bytes() const { return state_.size_bytes; }
  void set_size_observer(SizeObserver& observer) { state_.size_observer = &observer; }
  absl::StatusOr<CommandResult> Apply(const auth::Caller& caller, const Command& command,
                                      std::vector<Event>& events, ReadPlanPtr* unread);
  bool IsQuick(const Command& command) const { return kv::IsQuick(state_, command); }
  void RaiseRevision(int64_t revision);
  int64_t applied_revision() const { return state_.revision; }
  void PutMeta(std::string_view name, std::string bytes) {
    PutMetaInto(state_.batch, name, std::move(bytes));
  }
  void PutUnhashedMeta(std::string_view name, std::string bytes) {
    PutMetaInto(unhashed_, name, std::move(bytes));
  }
  std::span<const BackendBatch::Op> entry_changes() const {
    return std::span(state_.batch.ops).subspan(hashed_ops_);
  }
  std::optional<std::string> GetMeta(std::string_view name) const;
  uint64_t EndEntry(Sequence sequence, uint64_t term);
  void BeginHashChain() { ended_.hash = 1; }
  absl::Status Write(Sequence sequence, uint64_t term);
  // `show` swaps the view with the one that new readers get. Then older views fail below its
  // compact revision, and only after that are records deleted.
  using Show = absl::FunctionRef<void(std::shared_ptr<const ReadView>&)>;
  void Publish(Show show);
  absl::StatusOr<bool> CompactSlice(Show show);
  uint64_t compacted_records() const { return compaction_.deleted_records(); }
  bool compacted() const { return compaction_.FinishedUpTo(state_.compact_revision); }
  int64_t finished_compaction() const { return compaction_.finished(); }
  bool compaction_is_behind() const { return compaction_.behind(); }
  std::shared_ptr<const BackendReader> NewSnapshot() const;
  void NewCompactedSnapshot(Store::SnapshotDone done);
  IndexSource IndexFile() const;

 private:
  struct WaitingSnapshot {
    std::shared_ptr<const BackendReader> content;
    int64_t revision = 0;
    int64_t compact_revision = 0;
    Store::SnapshotDone done;
  };

  void FinishWaitingSnapshots();
  absl::Status LoadMeta(BackendBatch& first);
  absl::Status Check(const auth::Caller& caller, const Command& command) const;
  absl::StatusOr<CommandResult> Execute(const PutRequest& request, WriteTxn& txn);
  absl::StatusOr<CommandResult> Execute(const DeleteRangeRequest& request, WriteTxn& txn);
  absl::StatusOr<CommandResult> Execute(const TxnRequest& request, WriteTxn& txn);
  absl::StatusOr<CommandResult> Execute(const CompactRequest& request, WriteTxn& txn);
  absl::StatusOr<CommandResult> Execute(const LeaseGrantRequest& request, WriteTxn& txn);
  absl::StatusOr<CommandResult> Execute(const LeaseRevokeRequest& request, WriteTxn& txn);
  absl::StatusOr<CommandResult> Execute(const LeaseCheckpointRequest& request, WriteTxn& txn);
  absl::StatusOr<CommandResult> Execute(const AlarmRequest& request, WriteTxn& txn);
  absl::StatusOr<CommandResult> Execute(const auth::Request& request, WriteTxn& txn);
  void PutMetaInto(BackendBatch& batch, std::string_view name, std::string bytes);
  void PutLease(const StoredLease& lease);

  const std::shared_ptr<Backend> backend_;
  const std::shared_ptr<SharedState> shared_;
  const bool opens_with_gaps_;
  const int64_t memory_limit_bytes_;
  WorkingState state_;
  StoredState written_;    // what the backend has
  StoredState ended_;      // as of the last EndEntry
  BackendBatch unhashed_;  // joins the batch when that is written
  size_t hashed_ops_ = 0;  // of the batch: part of ended_.hash
  Compaction compaction_;
  std::deque<WaitingSnapshot> waiting_snapshots_;  // the oldest first
};

}  // namespace pintle::kv
