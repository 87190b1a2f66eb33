// RangeSelection: the records of one range, filtered, sorted and limited in the key index as etcd
// does it with the values (its server/etcdserver/txn/range.go).
//
// The constructor walks the index and makes a row for each record (range_row.h). The caller then
// knows what the response will cost, and chooses when and on which thread Read fetches the records.
//
// The index lacks two things: values, and the create revision and version of a key's earlier
// records. If a request filters or sorts by those, the selection is *undecided*. It then has a row
// for every candidate, and Read decides among them in bounded memory.
//
// One thread at a time. It points into the index until Detach.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "kv/command.h"
#include "kv/mvcc/range.h"
#include "kv/mvcc/range_row.h"

namespace pintle::kv {

class RangeSelection {
 public:
  // Finding a record takes about as long as copying so many bytes.
  static constexpr size_t kWorkBytesPerRecord = 1024;
  static constexpr size_t kPeakBytesPerRow = 128;
  // The values that a sort holds at a time, unless the response is larger anyway.
  static constexpr size_t kSortBytes = size_t{8} << 20;

  // Takes one of `steps` for each entry visited. If they fall below zero, it must not be read.
  RangeSelection(const RangeSource& source, const RangeRequest& request, int64_t revision,
                 int64_t& steps);

  // The number of keys in the range. nullopt: the walk did not need to reach its end.
  std::optional<int64_t> count() const {
    return walk_end_ == WalkEnd::kEndOfRange ? std::optional(visited_keys_) : std::nullopt;
  }
  // The rows are exactly those of the response, in its order.
  bool decided() const { return !lacks_numbers_ && !lacks_values_; }
  size_t response_bytes() const { return response_bytes_; }  // an upper bound
  size_t scratch_bytes() const;                              // held only during Read
  size_t work_bytes() const { return work_bytes_; }
  // The pairs, their encoded copy in the response, and the lists that lead to them.
  size_t peak_bytes() const {
    return 2 * response_bytes_ + kPeakBytesPerRow * std::min(rows_.size(), limit_);
  }

  // Calls `visit` for each record that Read may need.
  void ForEachRecord(absl::FunctionRef<void(Revision)> visit) const;
  // The number of rows if the limit will drop most of them, and otherwise 0. Only in the first case
  // does DropCandidates save memory.
  size_t candidates() const { return rows_.size() / 2 > limit_ ? rows_.size() : 0; }
  // Decides ahead of Read, and keeps no values. An error is left for Read to return.
  void DropCandidates(const RecordReader& records);
  // Copies what Read needs from the index, which a write goes on to change. Only ForEachRecord,
  // Read and the sizes may follow.
  void Detach();

  // Sets `kvs` and `more`. Only a decided selection may be read again. Errors: those of the
  // records.
  absl::Status Read(const RecordReader& records, RangeResult& result);

 private:
  enum class WalkEnd : uint8_t { kEndOfRange, kEnoughRows, kOutOfSteps };
  // Whether the records that are read for a decision stay in memory for the response.
  enum class Records : uint8_t { kDropped, kHeld };

  // The walk. The Add functions return false once no further key can be in the response.
  bool AddKey(const KeyEntry& entry, int64_t revision);
  bool AddInKeyOrder(const RangeRow& row);
  bool AddCandidate(RangeRow row);
  // These set the row's sort number, and return false if a filter rejects it.
  bool FilterByIndex(RangeRow& row);
  bool FilterByNumbers(RangeRow& row, int64_t create_revision, int64_t version) const;
  void SortByNumberAndLimit();

  // The costs.
  void Measure();
  bool NeedsRecord(const RangeRow& row) const;
  size_t sort_bytes() const { return std::max(kSortBytes, response_bytes_); }

  // The decision among candidates.
  absl::Status Decide(const RecordReader& records, Records kept);
  absl::Status ReadMissingNumbers(const RecordReader& records, Records kept);
  absl::Status SortByValueAndLimit(const RecordReader& records, Records kept);
  void Hold(RangeRow& row, EncodedKeyValue record);

  RangeRequest request_;  // without its keys
  size_t limit_;
  bool is_plain_;        // the request is in key order and has no filter
  bool walks_backward_;  // the request is in descending key order
  bool lacks_values_;
  bool lacks_numbers_ = false;  // some row does
  bool is_detached_ = false;
  bool is_used_up_ = false;  // Read has decided, and the rows are no longer all candidates
  bool more_ = false;        // the limit has cut off a row
  WalkEnd walk_end_ = WalkEnd::kEndOfRange;
  std::vector<RangeRow> rows_;
  PackedRows packed_rows_;             // instead of many rows_, from Detach until Read
  std::vector<EncodedKeyValue> held_;  // as the response has them
  absl::Status failure_;               // of DropCandidates
  int64_t visited_keys_ = 0;           // that existed at the revision
  size_t visited_bytes_ = 0;           // of their records, if is_plain_
  size_t longest_key_ = 0;
  size_t response_bytes_ = 0;
  size_t work_bytes_ = 0;
};

}  // namespace pintle::kv
