// ValueSort: sorts the rows of a range by their records' values, in bounded memory.
//
// The values of a range can be far larger than the memory, even if the request wants only the first
// of them. So this is an external merge sort. It needs no temporary file, because the store has the
// values: a sorted run is only a list of rows, and a merge reads each value again.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "kv/mvcc/range_row.h"

namespace pintle::kv {

class ValueSort {
 public:
  struct Options {
    bool descends = false;
    size_t limit = 0;      // the number of rows wanted
    size_t max_bytes = 0;  // of the values in memory at a time; two values always fit
  };
  using Take = absl::FunctionRef<void(const RangeRow& row, EncodedKeyValue record)>;

  ValueSort(const RecordReader& records, Options options) : records_(records), options_(options) {}

  // Calls `take` for the first rows in sorted order. Rows with equal values keep the order that
  // they have in `rows`. Errors: those of the records.
  absl::Status Sort(std::span<const RangeRow> rows, Take take) const;

 private:
  struct Loaded;
  using Run = std::vector<RangeRow>;

  bool Precedes(const Loaded& a, const Loaded& b) const;
  absl::Status SortInMemory(std::span<const RangeRow> rows, Take take) const;
  absl::Status Merge(const std::vector<Run>& runs, Take take) const;

  const RecordReader& records_;
  const Options options_;
};

}  // namespace pintle::kv
