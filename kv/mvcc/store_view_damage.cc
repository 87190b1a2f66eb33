// What StoreView tells the repair of unreadable records.
#include <algorithm>
#include <memory>
#include <variant>
#include <vector>

#include "base/status_macros.h"
#include "kv/mvcc/store_view.h"
#include "kv/record/gap.h"

namespace pintle::kv {
namespace {

// The keys whose values can decide a command's outcome, on any branch.
struct NeededRanges {
  std::vector<KeyRange> ranges;

  void operator()(const PutRequest& put) {
    if (put.ignore_value) ranges.push_back({put.key, {}});
  }
  void operator()(const std::shared_ptr<TxnRequest>& txn) {
    if (txn != nullptr) (*this)(*txn);
  }
  void operator()(const TxnRequest& txn) {
    for (const Compare& compare : txn.compares) {
      if (compare.target == Compare::Target::kValue) ranges.push_back(compare.range);
    }
    for (const TxnOp& op : txn.success) std::visit(*this, op);
    for (const TxnOp& op : txn.failure) std::visit(*this, op);
  }
  template <typename Other>
  void operator()(const Other&) {}
};

}  // namespace

absl::Status StoreView::CheckNeededValues(const Command& command, uint64_t max_bytes) const {
  constexpr uint64_t kBytesPerLookup = 256;
  constexpr uint64_t kBytesPerDiskRead = 16 << 10;
  PINTLE_RETURN_IF_ERROR(CheckKnown(command));
  // It could be applied, but not finished.
  if (unknown_through() > 0 && std::holds_alternative<CompactRequest>(command))
    return UnknownKeysError(unknown_through());
  NeededRanges needed;
  std::visit(needed, command);
  absl::Status status;
  uint64_t bytes = 0;
  const auto read = [&](const KeyEntry& entry) {
    const bool cached = CachedRecord(entry.revision()) != nullptr;
    bytes += cached ? kBytesPerLookup : kBytesPerDiskRead + entry.newest().record_bytes;
    if (bytes > max_bytes) {
      status = absl::ResourceExhaustedError("too many values to read");
    } else if (!cached) {
      status = Explain(shared_->records.Get(entry.revision()).status(), content_.revision);
    }
    return status.ok();
  };
  for (const KeyRange& range : needed.ranges) {
    if (status.ok()) WalkRange<Visiting::kLive>(content_.keys, range, read);
  }
  shared_->Note(status);
  return status;
}

std::vector<RecordOutline> StoreView::RecordsIn(const RevisionSpan& span) const {
  std::vector<RecordOutline> records;
  KeyBounds bounds;
  bounds.changed_since = span.first.main;
  KeyTree::Walk<Visiting::kChanged>(content_.keys, bounds, [&](const KeyEntry& entry) {
    const std::span<const OldVersion> old = entry.past().items();
    for (size_t i = entry.OldUpTo(span.first.main - 1); i <= old.size(); ++i) {
      const OldVersion version = i < old.size() ? old[i] : entry.AsOld();
      if (version.main > span.last.main) break;
      if (!span.Contains({version.main, version.sub})) continue;
      records.push_back({.revision = {version.main, version.sub},
                         .key = std::string(entry.key()),
                         .tombstone = version.tombstone != 0,
                         .record_bytes = version.record_bytes});
    }
    return true;
  });
  std::ranges::sort(records, {}, &RecordOutline::revision);
  return records;
}

}  // namespace pintle::kv
