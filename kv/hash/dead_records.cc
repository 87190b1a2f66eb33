#include "kv/hash/dead_records.h"

#include <algorithm>
#include <span>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/record/record.h"

namespace pintle::kv {

// As KeyIndex::Compact: a version ends with its successor, and a tombstone also by itself.
void DeadRecords::AddVersionsOf(const KeyEntry& entry) {
  const auto add = [this](const OldVersion& version, int64_t successor) {
    const int64_t dead_from = std::min(successor, version.tombstone ? version.main + 1 : INT64_MAX);
    if (dead_from > span_.compact_revision && dead_from <= span_.revision) dead_.push_back(version);
  };
  const std::span<const OldVersion> old = entry.past().items();
  for (size_t i = 0; i < old.size() && dead_.size() <= max_records_; ++i)
    add(old[i], i + 1 < old.size() ? old[i + 1].main : entry.mod_revision());
  add(entry.AsOld(), INT64_MAX);
}

void DeadRecords::Walk(size_t max_bytes) {
  size_t bytes = 0;
  std::string next;
  walked_ = KeyTree::Walk<Visiting::kDirty>(
      parts_.keys, {.first = next_key_}, [&](const KeyEntry& entry) {
        if (bytes >= max_bytes || dead_.size() > max_records_) {
          next = entry.key();
          return false;
        }
        AddVersionsOf(entry);
        bytes += entry.bytes();
        return true;
      });
  next_key_ = std::move(next);
  too_many_ = dead_.size() > max_records_;
  if (!walked_ || too_many_) return;
  keeps_some_ = HasLiveKey(parts_.keys, span_.revision);
  // An old view keeps every index node that has been replaced since.
  parts_ = {.content = std::move(parts_.content)};
  std::ranges::sort(dead_, {}, [](const OldVersion& each) {
    return Revision{each.main, each.sub};
  });
  digests_.reserve(dead_.size());
}

// Neighbours are read together, so that their block is decompressed once. Adds to `bytes`.
absl::Status DeadRecords::ReadNext(size_t& bytes) {
  constexpr size_t kMaxBytesPerRead = size_t{128} << 10;
  std::vector<RecordSlot> slots;
  const size_t end = bytes + kMaxBytesPerRead;
  for (size_t i = read_; i < dead_.size() && bytes < end; ++i) {
    slots.push_back({.revision = {dead_[i].main, dead_[i].sub}});
    bytes += static_cast<size_t>(dead_[i].bytes_with_key());
  }
  PINTLE_RETURN_IF_ERROR(parts_.content->GetRecords(slots));
  for (const RecordSlot& slot : slots) {
    const OldVersion& dead = dead_[read_++];
    if (slot.value == nullptr || slot.tombstone != (dead.tombstone != 0))
      return KeyNotFound(RecordKey(slot.revision, dead.tombstone));
    KeyValueView pair;
    if (!ParseKeyValue(*slot.value, pair)) {
      return absl::DataLossError(
          absl::StrCat("invalid record: ", Printable(RecordKey(slot.revision, dead.tombstone))));
    }
    digests_.push_back(DigestOfRecord(slot.revision, dead.tombstone, pair.key, *slot.value));
    digests_.back().counts_in_own_compaction =
        dead.main > span_.compact_revision || (!keeps_some_ && !dead.tombstone);
  }
  return absl::OkStatus();
}

absl::Status DeadRecords::Step(size_t max_bytes) {
  if (!walked_ && !too_many_) {
    Walk(max_bytes);
    return absl::OkStatus();
  }
  for (size_t bytes = 0; bytes < max_bytes && !done();) PINTLE_RETURN_IF_ERROR(ReadNext(bytes));
  return absl::OkStatus();
}

}  // namespace pintle::kv
