// WriteTxn: one changing request. Everything it changes has the same main revision; reads see its
// earlier changes.
//
// Lives on the stack of the apply thread. Finish() moves the store to the new revision if anything
// changed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/command.h"
#include "kv/mvcc/read_planner.h"
#include "kv/mvcc/working_state.h"
#include "kv/types.h"

namespace pintle::kv {

class WriteTxn {
 public:
  // Appends its events to `events`. `counts` is null on a member that does not respond: its
  // results then have no ranges and no previous pairs.
  WriteTxn(WorkingState& state, std::vector<Event>& events, PastCounts* counts)
      : state_(state), begin_revision_(state.revision), events_(events), counts_(counts) {}

  // Revision that readers inside see: the one at the start, one more once something has changed.
  int64_t revision() const { return begin_revision_ + (changes_ == 0 ? 0 : 1); }

  // Depend on state and so may refuse a put: its lease exists; the key whose value or lease is to
  // be kept exists. etcd looks first at the lease in a put of its own, last in a transaction.
  absl::Status CheckLease(const PutRequest& request) const;
  absl::Status CheckPrevious(const PutRequest& request) const;
  // Before the first change: reads the value that a put with ignore_value keeps, once CheckPrevious
  // has passed. Errors: ErrApplyMustWait.
  absl::Status HoldValue(const PutRequest& request);

  // The checks have passed.
  PutResult Put(const PutRequest& request);
  DeleteRangeResult DeleteRange(const DeleteRangeRequest& request);
  absl::StatusOr<RangeResult> Range(const RangeRequest& request);  // errors: ReadRevision's
  void DeleteKeysOf(LeaseId lease);
  // Sizes the batch's lists for so many deletions at once. Lists that grow by doubling would take
  // up to three times the memory.
  void ExpectDeletions(int64_t count);

  void Finish() { state_.revision = revision(); }
  // Null if the results lack nothing.
  ReadPlanner* incomplete_response() {
    return planner_ && !planner_->complete() ? &*planner_ : nullptr;
  }

 private:
  Revision NextRevision() const { return {begin_revision_ + 1, changes_}; }
  bool responds() const { return counts_ != nullptr; }
  ReadPlanner& planner();
  // `walk` calls its argument with the keys that are left, until that returns false.
  template <typename Walk>
  int64_t DeleteAll(const Walk& walk);
  void Delete(std::string_view key);  // which is live
  // A tombstone has version 0.
  void Store(const KeyValueView& pair, const KeyEntry* current);

  WorkingState& state_;
  const int64_t begin_revision_;
  std::vector<Event>& events_;
  PastCounts* const counts_;
  std::optional<ReadPlanner> planner_;
  size_t ops_ = 0;
  int64_t changes_ = 0;
  std::vector<EncodedKeyValue> held_;  // in the order of their puts
  size_t next_held_ = 0;
};

}  // namespace pintle::kv
