#include "server/storage/store/store_contents.h"

#include <algorithm>
#include <optional>

#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/storage/store/overlay.h"

namespace pintle::server::storage {
namespace {

const Segment* SegmentOf(const Segments& segments, kv::Revision revision) {
  const auto segment = std::ranges::partition_point(
      segments, [&](const Segment& each) { return each.file->last < revision; });
  return segment == segments.end() || revision < segment->file->first ? nullptr : &*segment;
}

// The first revision whose record's key, without a tombstone's mark, is not below `bound`.
kv::Revision RevisionFrom(std::string_view bound) {
  if (bound <= kv::FirstRecordKey(0)) return {};
  if (bound >= kv::FirstRecordKey(kv::kLastRevision.main)) return kv::kLastRevision;
  std::string key(bound);
  key.resize(kv::RecordKeyBytes(/*tombstone=*/false));
  const kv::Revision revision = kv::ParseRecordKey(key)->revision;
  return bound > key ? kv::RevisionAfter(revision) : revision;
}

}  // namespace

absl::StatusOr<std::string> GetRecord(const kv::BackendReader& reader, const kv::RecordId& id) {
  kv::RecordSlot slot{.revision = id.revision};
  PINTLE_RETURN_IF_ERROR(reader.GetRecords({&slot, 1}));
  if (slot.value != nullptr && slot.tombstone == id.tombstone) return std::string(*slot.value);
  return kv::KeyNotFound(kv::RecordKey(id.revision, id.tombstone));
}

absl::StatusOr<std::string> StoreContents::Get(std::string_view key) const {
  const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
  if (!id) {
    const auto changed = state_changes.find(key);
    if (changed == state_changes.end()) return state->Get(key);
    if (changed->second == nullptr) return kv::KeyNotFound(key);
    return std::string(*changed->second);
  }
  return GetRecord(*this, *id);
}

absl::Status StoreContents::GetRecords(std::span<kv::RecordSlot> slots) const {
  buffer.Fill(slots);
  while (!slots.empty()) {
    size_t count = 1;
    if (const Segment* const segment = SegmentOf(*segments, slots.front().revision)) {
      while (count < slots.size() && slots[count].revision <= segment->file->last) ++count;
      PINTLE_RETURN_IF_ERROR(files->GetRecords(*segment, slots.first(count)));
    }
    slots = slots.subspan(count);
  }
  return absl::OkStatus();
}

void StoreContents::Prefetch(std::string_view key) const {
  const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
  const Segment* const segment = id ? SegmentOf(*segments, id->revision) : nullptr;
  if (segment != nullptr) files->Prefetch(*segment, id->revision);
}

absl::Status StoreContents::Scan(
    std::string_view first, std::string_view last,
    const std::function<bool(std::string_view, std::string_view)>& visit) const {
  if (first >= last) return absl::OkStatus();
  bool more = true;
  const SegmentFiles::Visit visit_record = [&](std::string_view key, std::string_view value) {
    return more = key < first || (key < last && visit(key, value));
  };
  kv::RevisionSpan span{RevisionFrom(first), kv::RevisionBefore(RevisionFrom(last))};
  if (const std::optional<kv::RecordId> id = kv::ParseRecordKey(first)) span.first = id->revision;
  auto segment = std::ranges::partition_point(
      *segments, [&](const Segment& each) { return each.file->last < span.first; });
  for (; more && segment != segments->end() && segment->file->first <= span.last; ++segment) {
    if (!segment->all_dead()) PINTLE_RETURN_IF_ERROR(files->Scan(*segment, span, visit_record));
  }
  if (more) {
    buffer.ForEach(first, [&](const RecordBuffer::Record& record) {
      return visit_record(record.key().view(), *record.value);
    });
  }
  return more ? ScanOver(state_changes, *state, first, last, visit) : absl::OkStatus();
}

uint64_t StoreContents::pinned_bytes() const {
  uint64_t bytes = 0;
  for (const Segment& segment : *segments) bytes += segment.file->unneeded_bytes;
  return bytes;
}

FrozenContents::FrozenContents(const StoreContents& contents) : StoreContents(contents) {
  for (const Segment& segment : *segments) ++segment.file->frozen_readers;
}

FrozenContents::~FrozenContents() {
  for (const Segment& segment : *segments) --segment.file->frozen_readers;
}

}  // namespace pintle::server::storage
