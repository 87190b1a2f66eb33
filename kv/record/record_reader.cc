#include "kv/record/record_reader.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/prefetch.h"
#include "base/status_macros.h"
#include "kv/record/record.h"

namespace pintle::kv {

absl::StatusOr<EncodedKeyValue> RecordReader::Get(Revision revision) const {
  RecordSlot slot{revision, InMemory(revision)};
  if (slot.value == nullptr) PINTLE_RETURN_IF_ERROR(Load({&slot, 1}));
  return std::move(slot.value);
}

absl::StatusOr<std::vector<EncodedKeyValue>> RecordReader::GetAll(
    std::span<const Revision> revisions) const {
  constexpr size_t kMaxSlotsPerLoad = 128;  // apply waits for the locks that a load takes
  std::vector<EncodedKeyValue> pairs(revisions.size());
  std::vector<size_t> missing;
  AllInMemory(revisions, pairs);
  for (size_t i = 0; i < revisions.size(); ++i) {
    if (pairs[i] == nullptr) missing.push_back(i);
  }
  std::sort(missing.begin(), missing.end(),
            [&](size_t a, size_t b) { return revisions[a] < revisions[b]; });
  std::vector<RecordSlot> slots;
  for (std::span<const size_t> rest = missing; !rest.empty(); rest = rest.subspan(slots.size())) {
    slots.assign(std::min(rest.size(), kMaxSlotsPerLoad), {});
    for (size_t i = 0; i < slots.size(); ++i) slots[i].revision = revisions[rest[i]];
    PINTLE_RETURN_IF_ERROR(Load(slots));
    for (size_t i = 0; i < slots.size(); ++i) pairs[rest[i]] = std::move(slots[i].value);
  }
  return pairs;
}

absl::Status StoredRecords::Load(std::span<RecordSlot> slots) const {
  PINTLE_RETURN_IF_ERROR(backend_.GetRecords(slots));
  for (const RecordSlot& slot : slots) {
    const InlineRecordKey key(slot.revision, slot.tombstone);
    if (slot.value == nullptr) return KeyNotFound(key.view());
    KeyValueView pair;
    if (!ParseKeyValue(*slot.value, pair) || pair.mod_revision != slot.revision.main) {
      return absl::DataLossError(
          absl::StrCat("stored record ", Printable(key.view()), " does not match its revision"));
    }
  }
  cache_.Offer(slots);
  return absl::OkStatus();
}

void StoredRecords::Prefetch(Revision revision) const {
  if (InMemory(revision) == nullptr)
    backend_.Prefetch(InlineRecordKey(revision, /*tombstone=*/false).view());
}

void PendingRecords::ReleaseEvicted() {
  constexpr size_t kAhead = 3;
  if (evicted_.size() > kAhead) base::Prefetch(*evicted_[evicted_.size() - 1 - kAhead]);
  if (!evicted_.empty()) evicted_.pop_back();
}

void PendingRecords::Written() {
  cache_.Put(pending_, &evicted_);
  pending_.clear();
}

EncodedKeyValue PendingRecords::InMemory(Revision revision) const {
  const auto it = std::ranges::lower_bound(pending_, revision, {}, &ValueCache::Written::revision);
  if (it != pending_.end() && it->revision == revision) return it->pair;
  return stored_.InMemory(revision);
}

}  // namespace pintle::kv
