#include "server/storage/store/record_buffer.h"

#include <algorithm>
#include <utility>

#include "base/prefetch.h"

namespace pintle::server::storage {

void RecordBuffer::Append(Record record) {
  bytes_ += record.bytes();
  tail_.reserve(kChunkRecords);
  tail_.push_back(std::move(record));
  if (tail_.size() == kChunkRecords)
    full_.push_back(std::make_shared<const Chunk>(std::exchange(tail_, {})));
}

void RecordBuffer::Remove(std::span<const kv::DeadRecord> dead) {
  const auto first_dead = [&](const Record& from) {
    return std::ranges::lower_bound(dead, from.id.revision, {}, &kv::DeadRecord::revision);
  };
  const auto remove_from = [&](Chunk chunk) {
    std::erase_if(chunk, [&](const Record& record) {
      const auto found = first_dead(record);
      if (found == dead.end() || found->revision() != record.id.revision) return false;
      bytes_ -= record.bytes();
      return true;
    });
    return chunk;
  };
  for (std::shared_ptr<const Chunk>& chunk : full_) {
    const auto found = first_dead(chunk->front());
    if (found != dead.end() && found->revision() <= chunk->back().id.revision)
      chunk = std::make_shared<const Chunk>(remove_from(*chunk));
  }
  std::erase_if(full_, [](const auto& chunk) { return chunk->empty(); });
  tail_ = remove_from(std::move(tail_));
}

const RecordBuffer::Record* RecordBuffer::Find(kv::Revision revision) const {
  const auto is_before = [&](const Record& record) { return record.id.revision < revision; };
  const Chunk& oldest = full_.empty() ? tail_ : *full_.front();
  if (oldest.empty() || revision < oldest.front().id.revision) return nullptr;
  const auto full = std::ranges::partition_point(
      full_, [&](const auto& chunk) { return is_before(chunk->back()); });
  const Chunk& chunk = full == full_.end() ? tail_ : **full;
  const auto at = std::ranges::partition_point(chunk, is_before);
  return at != chunk.end() && at->id.revision == revision ? &*at : nullptr;
}

void RecordBuffer::Fill(std::span<kv::RecordSlot> slots) const {
  for (kv::RecordSlot& slot : slots) {
    if (slot.value != nullptr) continue;
    if (const Record* record = Find(slot.revision)) slot.Fill(record->key().view(), record->value);
  }
}

void RecordBuffer::ForEach(std::string_view first,
                           const std::function<bool(const Record&)>& visit) const {
  const auto is_before = [&](const Record& record) { return record.key().view() < first; };
  const auto visit_chunk = [&](const Chunk& chunk) {
    constexpr ptrdiff_t kAhead = 2;
    for (auto at = std::ranges::partition_point(chunk, is_before); at != chunk.end(); ++at) {
      if (chunk.end() - at > kAhead) base::Prefetch(*at[kAhead].value);
      if (!visit(*at)) return false;
    }
    return true;
  };
  auto full = std::ranges::partition_point(
      full_, [&](const auto& chunk) { return is_before(chunk->back()); });
  for (; full != full_.end(); ++full) {
    if (!visit_chunk(**full)) return;
  }
  visit_chunk(tail_);
}

}  // namespace pintle::server::storage
