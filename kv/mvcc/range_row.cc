#include "kv/mvcc/range_row.h"

#include "base/byte_codec.h"
#include "base/check.h"

namespace pintle::kv {

absl::StatusOr<std::vector<EncodedKeyValue>> ReadRecordsOf(const RecordReader& records,
                                                           std::span<const RangeRow> rows) {
  std::vector<Revision> revisions;
  revisions.reserve(rows.size());
  for (const RangeRow& row : rows) revisions.push_back(row.revision);
  return records.GetAll(revisions);
}

KeyValueView ViewOfRecord(const EncodedKeyValue& record) {
  KeyValueView pair;
  PINTLE_CHECK(ParseKeyValue(*record, pair), "a RecordReader returns only valid pairs");
  return pair;
}

PackedRows::PackedRows(std::span<const RangeRow> rows) {
  for (const RangeRow& row : rows) {
    PINTLE_CHECK(row.entry == nullptr, "only detached rows are packed");
    const int64_t bytes_and_flag = int64_t{row.record_bytes} * 2 + (row.lacks_numbers ? 1 : 0);
    for (const int64_t field :
         {row.revision.main, row.revision.sub, row.sort_number, bytes_and_flag, int64_t{row.held}})
      base::AppendVarint(bytes_, static_cast<uint64_t>(field));
  }
  bytes_.shrink_to_fit();
}

void PackedRows::ForEach(absl::FunctionRef<void(const RangeRow&)> visit) const {
  base::ByteReader reader(bytes_);
  const auto take = [&reader] {
    uint64_t field = 0;
    PINTLE_CHECK(reader.TakeVarint(field), "packed rows are complete");
    return static_cast<int64_t>(field);
  };
  while (!reader.empty()) {
    RangeRow row{.revision = {take(), take()}, .sort_number = take()};
    const auto bytes_and_flag = static_cast<uint32_t>(take());
    row.record_bytes = bytes_and_flag >> 1;
    row.lacks_numbers = (bytes_and_flag & 1) != 0;
    row.held = static_cast<uint32_t>(take());
    visit(row);
  }
}

}  // namespace pintle::kv
