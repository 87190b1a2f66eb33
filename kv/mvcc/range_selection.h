// RangeSelection: the records of one range, filtered, sorted and limited in the key index as etcd does
// it with the values (its server/etcdserver/txn/range.go).
//
// The index lacks values, and the create revision and version of outdated records. If a request
// filters or sorts by those, the selection holds all candidates, and Read decides among them
// in bounded memory. One thread at a time; it points into the index until Detach.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "kv/command.h"
#include "kv/mvcc/range.h"

namespace pintle::kv {

class RangeSelection {
 public:
  // Finding a record takes about as long as copying so many bytes.
  static constexpr size_t kWorkBytesPerRecord = 1024;
  static constexpr size_t kPeakBytesPerRow = 128;
  // The values that a sort holds at a time, unless the response is larger anyway.
  static constexpr size_t kSortBytes = size_t{8} << 20;

  // Takes one of `steps` for each entry visited, and is unusable if they fall below zero.
  RangeSelection(const RangeSource& source, const RangeRequest& request, int64_t revision,
            int64_t& steps);

  // The number of keys in the range, or -1 if the walk has stopped before its end.
  int64_t count() const { return count_; }
  // No record is needed to tell which are returned. Only then can Read be repeated.
  bool decided() const { return !lacks_numbers_ && !sorts_by_value(); }
  size_t response_bytes() const { return response_bytes_; }  // an upper bound
  size_t scratch_bytes() const;                              // held only during Read
  size_t work_bytes() const { return work_bytes_; }
  // The pairs, their encoded copy in the response, and the lists that lead to them.
  size_t peak_bytes() const {
    return 2 * response_bytes_ + kPeakBytesPerRow * std::min(rows_.size(), limit_);
  }

  // Calls `visit` for each record that Read may need.
  void ForEachRecord(absl::FunctionRef<void(Revision)> visit) const;
  // 0 unless the limit drops most of them: only then does deciding early save memory.
  size_t candidates() const { return rows_.size() / 2 > limit_ ? rows_.size() : 0; }
  // Decides ahead of Read, and keeps no values. An error is left for Read to return.
  void DropCandidates(const RecordReader& records);
  // Copies what Read needs from the index. Only ForEachRecord, Read and the sizes may follow.
  void Detach();

  // Sets `kvs` and `more`. Errors: those of the records.
  absl::Status Read(const RecordReader& records, RangeResult& result);

 private:
  struct Row {
    Revision revision;
    const KeyEntry* entry = nullptr;  // if the record is its key's newest
    int64_t number = 0;               // to sort by
    uint32_t record_bytes : 31 = 0;
    bool unchecked : 1 = false;  // its number or a filter depends on the record
    uint32_t held = 0;           // 1 + its place in held_; 0: none
  };
  using Rows = std::vector<Row>;
  struct Loaded;

  bool sorts_by_value() const { return request_.sort_target == SortTarget::kValue; }
  bool NeedsRecord(const Row& row) const;
  size_t sort_bytes() const;

  bool Add(const KeyEntry& entry, int64_t revision);
  bool Classify(Row& row);
  bool Classify(Row& row, int64_t create_revision, int64_t version) const;
  void SortAndLimit();
  void Measure();
  void Pack();
  void ForEachPackedRow(absl::FunctionRef<void(const Row&)> visit) const;

  void Hold(Row& row, EncodedKeyValue pair);
  absl::Status Decide(const RecordReader& records, bool hold);
  absl::Status ReadNumbers(const RecordReader& records, bool hold);
  bool Precedes(const Loaded& a, const Loaded& b) const;
  absl::StatusOr<Rows> SortByValue(const RecordReader& records, std::span<const Row> rows,
                                   bool hold);
  absl::StatusOr<Rows> Merge(const RecordReader& records, const std::vector<Rows>& runs, bool hold);

  RangeRequest request_;  // without its keys
  size_t limit_;
  bool plain_;     // in key order and unfiltered
  bool backward_;  // the walk begins at the last key
  Rows rows_;
  std::string packed_rows_;            // instead of many rows_, from Detach until Read
  std::vector<EncodedKeyValue> held_;  // as the response has them
  absl::Status failure_;
  int64_t count_ = 0;
  bool more_ = false;
  bool lacks_numbers_ = false;
  size_t added_bytes_ = 0;
  size_t longest_key_ = 0;
  size_t response_bytes_ = 0;
  size_t work_bytes_ = 0;
};

}  // namespace pintle::kv
