// RangeRow: one record that a range may return, as the key index describes it (range_selection.h).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "kv/mvcc/range.h"

namespace pintle::kv {

struct RangeRow {
  Revision revision;
  // The index has all fields of a key's newest record except the value. Null: the record is an
  // earlier version, or the row has been detached from the index.
  const KeyEntry* entry = nullptr;
  int64_t sort_number = 0;
  uint32_t record_bytes : 31 = 0;
  // The record's create revision or version must be read before the row can be filtered or sorted.
  bool lacks_numbers : 1 = false;
  // If its pair has been read already, 1 + its place among the selection's held pairs. Otherwise 0.
  uint32_t held = 0;
};

// The rows' records, in the rows' order. Reading them together lets the store go through its
// segments in order.
absl::StatusOr<std::vector<EncodedKeyValue>> ReadRecordsOf(const RecordReader& records,
                                                           std::span<const RangeRow> rows);
// The fields of a record that a RecordReader has returned. They point into it.
KeyValueView ViewOfRecord(const EncodedKeyValue& record);

// Detached rows as varints, which take a fifth of the space.
class PackedRows {
 public:
  PackedRows() = default;
  explicit PackedRows(std::span<const RangeRow> rows);

  bool empty() const { return bytes_.empty(); }
  void ForEach(absl::FunctionRef<void(const RangeRow&)> visit) const;

 private:
  std::string bytes_;
};

}  // namespace pintle::kv
