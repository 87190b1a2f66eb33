// RecordBuffer: the newest records, which are in no segment yet, in ascending order.
//
// It shares the values with the batches that brought them. A copy is cheap, because it shares all
// full chunks too. Not thread-safe, but copies are independent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kv/record/record.h"
#include "kv/types.h"

namespace pintle::server::storage {

class RecordBuffer {
 public:
  struct Record {
    kv::RecordId id;
    kv::EncodedKeyValue value;

    size_t bytes() const { return kv::RecordKeyBytes(id.tombstone) + value->size(); }
    kv::InlineRecordKey key() const { return {id.revision, id.tombstone}; }
  };

  void Append(Record record);
  // `dead` is sorted.
  void Remove(std::span<const kv::DeadRecord> dead);
  // As BackendReader::GetRecords.
  void Fill(std::span<kv::RecordSlot> slots) const;
  // Calls `visit` for the records from the key `first` on, until it returns false.
  void ForEach(std::string_view first, const std::function<bool(const Record&)>& visit) const;

  // Of keys and values.
  uint64_t bytes() const { return bytes_; }

 private:
  static constexpr size_t kChunkRecords = 128;
  using Chunk = std::vector<Record>;

  // Null: it is not here.
  const Record* Find(kv::Revision revision) const;

  std::vector<std::shared_ptr<const Chunk>> full_;  // or once full; none is empty
  Chunk tail_;
  uint64_t bytes_ = 0;
};

}  // namespace pintle::server::storage
