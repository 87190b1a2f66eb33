#include "server/cli/salvage/missing_records.h"

#include <algorithm>
#include <iterator>

#include "base/hash64.h"
#include "base/status_macros.h"
#include "server/cli/core/terminal.h"
#include "server/convert/conversion/leveldb_store.h"
#include "server/convert/conversion/resurrected_records.h"

namespace pintle::server::cli {
namespace {

constexpr kv::RevisionSpan kEveryRevision{{}, kv::kLastRevision};

std::string EncodeMissing(const MissingRecords::Record& record, std::string_view placeholder) {
  if (!record.encoded.empty()) return record.encoded;
  const kv::RecordOutline& outline = record.outline;
  kv::KeyValueView pair{.key = outline.key, .mod_revision = outline.revision.main};
  if (!outline.tombstone) {
    pair.value = placeholder;
    pair.create_revision = outline.version == 0 ? pair.mod_revision : outline.create_revision;
    pair.version = std::max<int64_t>(outline.version, 1);
    pair.lease = outline.lease;
  }
  return kv::EncodeKeyValue(pair);
}

}  // namespace

absl::StatusOr<MissingRecords> MissingRecords::Find(DamagedMember& member) {
  using conversion::ResurrectedRecords;
  ResurrectedRecords resurrected;
  if (conversion::LeveldbStore::IsIn(member.files, member.store_folder)) {
    PINTLE_ASSIGN_OR_RETURN(
        resurrected, ResurrectedRecords::Find(member.files, member.store_folder, *member.store));
  }
  MissingRecords missing(member);
  PINTLE_RETURN_IF_ERROR(kv::ScanAroundGaps(
      *member.store, kEveryRevision,
      [&](std::string_view key, std::string_view value) {
        const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
        if (id && !resurrected.Contains(key))
          missing.readable_.emplace_back(id->revision, base::Hash64(value, 0));
        return true;
      },
      [&](const kv::Gap& gap, const absl::Status&) {
        if (gap.record) {
          missing.records_[gap.record->revision] = {*gap.record};
        } else {
          missing.spans_.push_back(gap.span);
        }
        return true;
      }));
  return missing;
}

bool MissingRecords::IsUnknown(kv::Revision revision) const {
  const auto span = std::ranges::lower_bound(spans_, revision, {}, &kv::RevisionSpan::last);
  return span != spans_.end() && span->Contains(revision);
}

void MissingRecords::Compare(const kv::RecordOutline& outline, std::string_view encoded,
                             Offer& offer) const {
  const kv::Revision revision = outline.revision;
  const auto segment = std::ranges::partition_point(
      member_->segments, [&](const storage::Segment& each) { return each.file->last < revision; });
  if (segment != member_->segments.end() && segment->file->first <= revision) {
    offer.bytes[segment->file->number] +=
        kv::RecordKeyBytes(outline.tombstone) + outline.record_bytes;
  }
  const bool may_be_compacted = revision.main <= member_->scheduled_compaction;
  if (may_be_compacted) {
    if (const auto replaced = offer.newest.extract(outline.key)) {
      auto record = offer.records.extract(replaced.mapped());
      if (revision.main > member_->finished_compaction) offer.outdated.insert(std::move(record));
    }
  }
  const auto own = std::ranges::lower_bound(readable_, revision, {}, &Hashed::first);
  const auto missing = records_.find(revision);
  bool fits = true;
  if (own != readable_.end() && own->first == revision) {
    fits = encoded.empty() || own->second == base::Hash64(encoded, 0);
    if (fits) ++offer.agreeing;
  } else if (missing != records_.end()) {
    const Record& record = missing->second;
    if (encoded.empty()) return;
    fits = record.encoded.empty() ? record.outline.Matches(encoded) : record.encoded == encoded;
    if (record.is_lost()) offer.records[revision] = {outline, std::string(encoded)};
  } else if (!IsUnknown(revision)) {
    fits = may_be_compacted;
  } else if (!outline.tombstone || revision.main >= member_->finished_compaction) {
    offer.records[revision] = {outline, std::string(encoded)};
    offer.newest[outline.key] = revision;
  }
  if (!fits && !offer.conflict) offer.conflict = revision.main;
}

void MissingRecords::CompareSizes(int64_t first, int64_t last, Offer& offer) const {
  const int64_t compacted = std::max(first, member_->scheduled_compaction);
  for (const storage::Segment& segment : member_->segments) {
    const storage::SegmentInfo& file = *segment.file;
    if (offer.conflict || file.first.main <= compacted || file.last.main > last) continue;
    if (offer.bytes[file.number] != file.record_bytes) offer.conflict = file.first.main;
  }
}

size_t MissingRecords::Accept(Offer offer, int64_t first, int64_t last) {
  const size_t copies_before = CountCopies();
  for (auto& [revision, record] : records_) {
    if (auto copy = offer.records.extract(revision)) record = std::move(copy.mapped());
  }
  const int64_t finished = member_->finished_compaction;
  const bool reaches_compaction = last >= member_->scheduled_compaction;
  if (reaches_compaction) {
    records_.merge(offer.records);
    for (kv::RevisionSpan& span : spans_) {
      // Otherwise the source has compacted records that the store still needs.
      if (first <= std::max({finished, span.first.main - 1, int64_t{1}}))
        span.first = std::max(span.first, kv::Revision{last + 1, 0});
    }
    std::erase_if(spans_, [](const kv::RevisionSpan& span) { return span.first > span.last; });
  } else {
    offer.records.merge(offer.outdated);  // the manifest still counts them as live
  }
  if ((first <= last || offer.records.empty()) &&
      (!reaches_compaction || finished == member_->scheduled_compaction)) {
    for (const storage::Segment& segment : member_->segments) {
      if (segment.file->last.main <= last) AcceptIfCountMatches(segment, offer.records);
    }
  }
  for (const auto& [revision, record] : offer.records) {
    if (!record.outline.tombstone) unconfirmed_[revision] = record.outline.key;
  }
  return CountCopies() - copies_before;
}

// `offered` includes all of the segment's live records that are still unknown, or is empty.
void MissingRecords::AcceptIfCountMatches(const storage::Segment& segment, Records& offered) {
  const kv::RevisionSpan whole{segment.file->first, segment.file->last};
  storage::DeadSet::Cursor dead(*segment.dead);
  Records candidates;
  for (auto next = offered.lower_bound(whole.first);
       next != offered.end() && next->first <= whole.last;) {
    auto record = offered.extract(next++);
    if (!dead.Contains(record.key())) candidates.insert(std::move(record));
  }
  const auto known =
      std::ranges::upper_bound(readable_, whole.last, {}, &Hashed::first) -
      std::ranges::lower_bound(readable_, whole.first, {}, &Hashed::first) +
      std::distance(records_.lower_bound(whole.first), records_.upper_bound(whole.last));
  if (static_cast<uint64_t>(known) + candidates.size() !=
      segment.file->records - segment.dead->count())
    return offered.merge(candidates);
  records_.merge(candidates);
  std::erase_if(spans_, [&](const kv::RevisionSpan& span) {
    return whole.Contains(span.first) && whole.Contains(span.last);
  });
}

size_t MissingRecords::CountCopies() const {
  return static_cast<size_t>(std::ranges::count_if(
      records_, [](const auto& each) { return !each.second.encoded.empty(); }));
}

bool MissingRecords::any_lost() const {
  return !spans_.empty() ||
         std::ranges::any_of(records_, [](const auto& each) { return each.second.is_lost(); });
}

Losses::Revisions MissingRecords::UnconfirmedKeys() const {
  Losses::Revisions keys;
  for (const auto& [revision, key] : unconfirmed_) {
    if (IsUnknown(revision)) keys[key] = revision.main;
  }
  return keys;
}

absl::Status MissingRecords::Fill(kv::Backend& target, std::string_view placeholder) const {
  absl::Status status;
  const auto put = [&](std::string_view key, std::string_view value) {
    kv::BackendBatch batch;
    batch.Put(key, value);
    if (status.ok())
      status = Interrupted() ? absl::CancelledError("interrupted") : target.Apply(batch);
    return status.ok();
  };
  auto next = records_.begin();
  const auto put_missing_before = [&](kv::Revision end) {
    for (; next != records_.end() && next->first < end; ++next) {
      put(kv::RecordKey(next->first, next->second.outline.tombstone),
          EncodeMissing(next->second, placeholder));
    }
  };
  // A failing disk may return other records than the first time.
  auto expected = readable_.begin();
  const auto put_readable = [&](std::string_view key, std::string_view value) {
    const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
    if (!id || expected == readable_.end() || id->revision != expected->first) return true;
    ++expected;
    put_missing_before(id->revision);
    return put(key, value);
  };
  PINTLE_RETURN_IF_ERROR(kv::ScanAroundGaps(*member_->store, kEveryRevision, put_readable,
                                            [](const auto&, const auto&) { return true; }));
  PINTLE_RETURN_IF_ERROR(status);
  if (expected != readable_.end())
    return absl::UnavailableError("more records became unreadable; salvage a copy of the files");
  put_missing_before(kv::kLastRevision);
  PINTLE_RETURN_IF_ERROR(member_->store->Scan(kv::kFirstStateKey, "\xff", put));
  return status;
}

}  // namespace pintle::server::cli
