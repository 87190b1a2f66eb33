// History for watches that are behind: StoreView's ScanEvents, Changes and EventsAt.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/prefetch.h"
#include "base/status_macros.h"
#include "kv/errors.h"
#include "kv/mvcc/store_view.h"
#include "kv/record/gap.h"
#include "kv/record/record.h"

namespace pintle::kv {
namespace {

// A scan has its record at hand, and copying a smaller one is cheaper than finding it in the cache.
constexpr size_t kMinSharedBytes = 1024;
constexpr int64_t kNoPrevious = INT64_MAX;  // as a compact revision

// Of changes that come in any order, keeps the oldest whole revisions, up to `limit` changes.
class OldestChanges {
 public:
  OldestChanges(int64_t end, size_t limit) : limit_(limit) { list_.next = end; }

  // Changes from this revision on are not kept.
  int64_t end() const { return list_.next; }

  void Add(const OldVersion& change) {
    list_.revisions.push_back({change.main, change.sub});
    list_.max_record_bytes = std::max<size_t>(list_.max_record_bytes, change.record_bytes);
    if (list_.revisions.size() > 2 * limit_) Trim();
  }

  ReadView::ChangeList Take() {
    if (list_.revisions.size() > limit_) Trim();
    std::ranges::sort(list_.revisions);
    list_.revisions.shrink_to_fit();
    return std::move(list_);
  }

 private:
  void Trim() {
    const auto first_excess = list_.revisions.begin() + static_cast<ptrdiff_t>(limit_);
    std::ranges::nth_element(list_.revisions, first_excess);
    list_.next = first_excess->main;
    std::erase_if(list_.revisions, [this](Revision each) { return each.main >= list_.next; });
  }

  const size_t limit_;
  ReadView::ChangeList list_;
};

EventType TypeOfRecord(bool tombstone) { return tombstone ? EventType::kDelete : EventType::kPut; }

// Passes the matching changes in [from, end()) to `add`, by key. `end` may fall meanwhile.
template <typename End, typename Add>
void WalkChanges(const KeyTree::Root& keys, const ChangeFilter& filter, int64_t from, End end,
                 Add add) {
  const auto visit = [&](const KeyEntry& entry) {
    if (entry.mod_revision() < from) return true;
    const std::span<const OldVersion> old = entry.past().items();
    for (size_t i = entry.OldUpTo(from - 1); i <= old.size(); ++i) {
      const OldVersion version = i < old.size() ? old[i] : entry.AsOld();
      if (version.main >= end()) break;
      if (filter.Wants(TypeOfRecord(version.tombstone != 0))) add(version);
    }
    return end() > from;
  };
  if (filter.range.single()) {
    WalkRange<Visiting::kAll>(keys, filter.range, visit);
  } else {
    KeyBounds bounds = BoundsOf(filter.range);
    bounds.changed_since = from;
    KeyTree::Walk<Visiting::kChanged>(keys, bounds, visit);
  }
}

}  // namespace

Event StoreView::EventOf(const RecordId& id, const KeyValueView& pair, EncodedKeyValue encoded,
                         int64_t compacted) const {
  const KeyEntry* entry =
      id.revision.main > compacted ? KeyTree::Find(content_.keys, pair.key) : nullptr;
  return {.type = TypeOfRecord(id.tombstone),
          .revision = id.revision,
          .key = base::BytesOrView::View(pair.key),
          .kv = std::move(encoded),
          .create_revision = pair.create_revision,
          .previous = PreviousOf(entry, id.revision.main, compacted)};
}

absl::StatusOr<ReadView::History> StoreView::ScanEvents(const ChangeFilter& filter,
                                                        const EventScan& scan) const {
  if (scan.from.main < ReadableFrom()) return ErrCompacted();
  // Even a later event may have its previous version in the gap.
  if (unknown_through() > 0) return UnknownKeysError(unknown_through());
  auto history = ScanRecords(*shared_->backend, filter, scan, ReadableFrom());
  // Deletion of records begins only after the new compact revision is known: unchanged now means
  // nothing is missing.
  if (scan.from.main < ReadableFrom()) return ErrCompacted();
  shared_->Note(history.status());
  return history;
}

std::optional<int64_t> StoreView::FirstMatchIn(const ChangeFilter& filter, const Gap& gap) const {
  const int64_t from = gap.span.first.main;
  if (gap.record) {
    const bool matches =
        filter.Wants(TypeOfRecord(gap.record->tombstone)) && filter.range.Contains(gap.record->key);
    return matches ? std::optional(from) : std::nullopt;
  }
  if (from <= content_.compact_revision) return from;  // the index has dropped versions there
  std::optional<int64_t> first;
  WalkChanges(
      content_.keys, filter, from, [&] { return first.value_or(gap.span.last.main + 1); },
      [&](const OldVersion& change) {
        if (gap.span.Contains({change.main, change.sub})) first = change.main;
      });
  return first;
}

absl::StatusOr<ReadView::History> StoreView::ScanRecords(const BackendReader& backend,
                                                         const ChangeFilter& filter,
                                                         const EventScan& scan,
                                                         int64_t compacted) const {
  if (!filter.previous) compacted = kNoPrevious;
  History history{.events = {}, .next = content_.revision + 1};
  size_t bytes = 0;
  size_t revision_bytes = 0;
  int64_t current = -1;
  absl::Status damage;
  const auto stop_at = [&history](int64_t revision) {
    history.next = revision;
    return false;
  };
  const auto visit = [&](std::string_view key, std::string_view value) {
    const auto id = ParseRecordKey(key);
    KeyValueView pair;
    if (!id.has_value() || !ParseKeyValue(value, pair)) {
      damage = absl::DataLossError(
          absl::StrCat("stored record ", Printable(key), " does not match its revision"));
      return false;
    }
    if (std::exchange(current, id->revision.main) != id->revision.main) {
      if (bytes > scan.max_bytes) return stop_at(current);
      revision_bytes = 0;
    }
    bytes += key.size() + value.size();
    if (!filter.Wants(TypeOfRecord(id->tombstone)) || !filter.range.Contains(pair.key)) {
      history.skipped_bytes += key.size() + value.size();
      return true;
    }
    history.cut = revision_bytes > scan.max_revision_bytes;
    if (history.cut) return stop_at(current);
    auto encoded = value.size() < kMinSharedBytes ? nullptr : shared_->cache.Get(id->revision);
    if (encoded == nullptr || encoded->size() != value.size()) encoded = base::SharedBytes(value);
    if (!pair.key.empty())
      pair.key =
          encoded->substr(static_cast<size_t>(pair.key.data() - value.data()), pair.key.size());
    history.events.push_back(EventOf(*id, pair, std::move(encoded), compacted));
    revision_bytes += MemoryOf(history.events.back());
    return true;
  };
  const auto visit_gap = [&](const Gap& gap, const absl::Status& error) {
    shared_->Note(error);
    const std::optional<int64_t> lost = FirstMatchIn(filter, gap);
    if (!lost) return true;
    if (*lost == scan.from.main) damage = error;
    // A gap may begin before records that the scan has passed already.
    std::erase_if(history.events, [&](const Event& each) { return each.revision.main >= *lost; });
    return stop_at(*lost);
  };
  const RevisionSpan span{scan.from, RevisionBefore({content_.revision + 1, 0})};
  PINTLE_RETURN_IF_ERROR(ScanAroundGaps(backend, span, visit, visit_gap));
  PINTLE_RETURN_IF_ERROR(damage);
  return history;
}

ReadView::ChangeList StoreView::Changes(const ChangeFilter& filter, int64_t from,
                                        size_t limit) const {
  PINTLE_CHECK(from > content_.compact_revision, "the index is complete only above a compaction");
  if (unknown_through() > 0) return {.revisions = {}, .next = from};
  OldestChanges oldest(content_.revision + 1, limit);
  WalkChanges(
      content_.keys, filter, from, [&] { return oldest.end(); },
      [&](const OldVersion& change) { oldest.Add(change); });
  return oldest.Take();
}

absl::StatusOr<std::vector<Event>> StoreView::EventsAt(const ChangeFilter& filter,
                                                       std::span<const Revision> revisions) const {
  std::vector<Event> events;
  if (revisions.empty()) return events;
  const int64_t compacted = filter.previous ? ReadableFrom() : kNoPrevious;
  auto records = shared_->records.GetAll(revisions);
  // After the read, as in ScanEvents.
  if (revisions.front().main <= ReadableFrom()) return ErrCompacted();
  if (!records.ok()) return ReadFailed(records.status(), revisions.front().main - 1);
  events.reserve(revisions.size());
  // A cached record is rarely in the processor's cache.
  for (const EncodedKeyValue& record : *records) base::Prefetch(record->substr(0, kMinSharedBytes));
  for (size_t i = 0; i < revisions.size(); ++i) {
    EncodedKeyValue& record = (*records)[i];
    KeyValueView pair;
    if (!ParseKeyValue(*record, pair))
      return ReadFailed(absl::DataLossError("stored record is not a valid key-value pair"), 0);
    events.push_back(EventOf({revisions[i], /*tombstone=*/pair.version == 0}, pair,
                             std::move(record), compacted));
  }
  return events;
}

}  // namespace pintle::kv
