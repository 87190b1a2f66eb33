// History for watches that are behind: StoreView's Events, Changes and EventAt.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "kv/errors.h"
#include "kv/mvcc/store_view.h"
#include "kv/record/gap.h"
#include "kv/record/record.h"

namespace pintle::kv {
namespace {

// Of changes that come in any order, keeps the oldest whole revisions, up to `limit` changes.
class OldestChanges {
 public:
  OldestChanges(int64_t end, size_t limit) : limit_(limit) { list_.next = end; }

  // Changes from this revision on are not kept.
  int64_t end() const { return list_.next; }

  void Add(Revision revision) {
    list_.revisions.push_back(revision);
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

}  // namespace

Event StoreView::EventOf(const RecordId& id, const KeyValueView& pair,
                         EncodedKeyValue encoded) const {
  const KeyEntry* entry = KeyTree::Find(content_.keys, pair.key);
  return {.type = id.tombstone ? EventType::kDelete : EventType::kPut,
          .revision = id.revision,
          .key = pair.key,
          .kv = std::move(encoded),
          .create_revision = pair.create_revision,
          .previous = PreviousOf(entry, id.revision.main, ReadableFrom())};
}

absl::StatusOr<ReadView::History> StoreView::Events(const KeyRange& range, int64_t from,
                                                    size_t max_bytes) const {
  if (from < ReadableFrom()) return ErrCompacted();
  // Even a later event may have its previous version in the gap.
  if (unknown_through() > 0) return UnknownKeysError(unknown_through());
  auto history = ScanEvents(range, from, max_bytes);
  // Deletion of records begins only after the new compact revision is known: unchanged now means
  // nothing is missing.
  if (from < ReadableFrom()) return ErrCompacted();
  shared_->Note(history.status());
  return history;
}

absl::StatusOr<ReadView::History> StoreView::ScanEvents(const KeyRange& range, int64_t from,
                                                        size_t max_bytes) const {
  History history{.events = {}, .next = content_.revision + 1};
  size_t bytes = 0;
  int64_t current = -1;
  absl::Status damage;
  const auto visit = [&](std::string_view key, std::string_view value) {
    const auto id = ParseRecordKey(key);
    KeyValueView pair;
    if (!id.has_value() || !ParseKeyValue(value, pair)) {
      damage = absl::DataLossError(
          absl::StrCat("stored record ", Printable(key), " does not match its revision"));
      return false;
    }
    if (std::exchange(current, id->revision.main) != id->revision.main && bytes > max_bytes) {
      history.next = current;
      return false;
    }
    bytes += key.size() + value.size();
    if (!range.Contains(pair.key)) {
      history.skipped_bytes += key.size() + value.size();
      return true;
    }
    auto encoded = shared_->cache.Get(id->revision);
    if (encoded == nullptr) encoded = base::SharedBytes(value);
    history.events.push_back(EventOf(*id, pair, std::move(encoded)));
    return true;
  };
  PINTLE_RETURN_IF_ERROR(
      shared_->backend->Scan(FirstRecordKey(from), FirstRecordKey(content_.revision + 1), visit));
  PINTLE_RETURN_IF_ERROR(damage);
  return history;
}

ReadView::ChangeList StoreView::Changes(const ChangeFilter& filter, int64_t from,
                                        size_t limit) const {
  PINTLE_CHECK(from > content_.compact_revision, "the index is complete only above a compaction");
  if (unknown_through() > 0) return {.revisions = {}, .next = from};
  OldestChanges oldest(content_.revision + 1, limit);
  const auto visit = [&](const KeyEntry& entry) {
    if (entry.mod_revision() < from) return true;
    const std::span<const OldVersion> old = entry.past().items();
    for (size_t i = entry.OldUpTo(from - 1); i <= old.size(); ++i) {
      const OldVersion version = i < old.size() ? old[i] : entry.AsOld();
      if (version.main >= oldest.end()) break;
      if (filter.Wants(version.tombstone != 0 ? EventType::kDelete : EventType::kPut))
        oldest.Add({version.main, version.sub});
    }
    return oldest.end() > from;
  };
  if (filter.range.single()) {
    WalkRange<Visiting::kAll>(content_.keys, filter.range, visit);
  } else {
    KeyBounds bounds = BoundsOf(filter.range);
    bounds.changed_since = from;
    KeyTree::Walk<Visiting::kChanged>(content_.keys, bounds, visit);
  }
  return oldest.Take();
}

absl::StatusOr<Event> StoreView::EventAt(Revision revision) const {
  const auto read = [&]() -> absl::StatusOr<Event> {
    PINTLE_ASSIGN_OR_RETURN(const EncodedKeyValue encoded, shared_->records.Get(revision));
    KeyValueView pair;
    if (!ParseKeyValue(*encoded, pair))
      return absl::DataLossError("stored record is not a valid key-value pair");
    return EventOf({revision, /*tombstone=*/pair.version == 0}, pair, encoded);
  };
  auto event = read();
  // After the read, as in Events.
  if (revision.main <= ReadableFrom()) return ErrCompacted();
  if (event.ok()) return event;
  const absl::Status status = Explain(event.status(), revision.main - 1);
  shared_->Note(status);
  return status;
}

}  // namespace pintle::kv
