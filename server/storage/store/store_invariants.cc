#include "server/storage/store/store_invariants.h"

#include <algorithm>

#include "base/check.h"

namespace pintle::server::storage {

void StoreInvariants::BeforeCommit(const Segments& previous, uint64_t flushed_bytes,
                                   const ManifestEdit& edit, const Committed& next) const {
  PINTLE_CHECK(next.sequence >= sequence_, "a commit never takes the Raft position back");
  const Segments& segments = *next.segments;
  for (size_t i = 1; i < segments.size(); ++i) {
    PINTLE_CHECK(segments[i - 1].file->last < segments[i].file->first,
                 "segments ascend and do not overlap");
  }
  for (const SegmentInfo& added : edit.added) {
    PINTLE_CHECK(added.number > highest_number_, "a segment's number is not used twice");
    PINTLE_CHECK(added.records > 0 && added.first <= added.last, "a segment has records");
    PINTLE_CHECK(added.file_bytes > 0, "a segment is finished before it is committed");
  }
  CheckEditLeadsTo(edit, segments);
  CheckRecordsAreKept(previous, flushed_bytes, edit);
}

// Otherwise a restart, which replays the edit, would find another store than readers see now.
void StoreInvariants::CheckEditLeadsTo(const ManifestEdit& edit, const Segments& next) const {
  PINTLE_CHECK(listed_.size() + edit.added.size() == next.size() + edit.removed.size(),
               "a segment joins or leaves the store only by an edit");
  const std::set<uint64_t> removed(edit.removed.begin(), edit.removed.end());
  PINTLE_CHECK(removed.size() == edit.removed.size(), "a segment is removed once");
  for (const uint64_t number : removed)
    PINTLE_CHECK(listed_.contains(number), "only a committed segment is removed");
  for (const auto& [number, dead] : edit.dead) {
    PINTLE_CHECK(listed_.contains(number) && !removed.contains(number),
                 "records die only in a segment that stays");
  }
  for (const Segment& segment : next) {
    const uint64_t number = segment.file->number;
    PINTLE_CHECK(!removed.contains(number), "a removed segment is not read any more");
    const auto listed = listed_.find(number);
    if (listed == listed_.end()) {
      PINTLE_CHECK(std::ranges::count(edit.added, number, &SegmentInfo::number) == 1,
                   "the edit names every new segment");
      PINTLE_CHECK(segment.dead->count() == 0, "a new segment has no dead records");
      continue;
    }
    const auto died = edit.dead.find(number);
    const uint64_t newly_dead = died == edit.dead.end() ? 0 : died->second->count();
    PINTLE_CHECK(segment.dead->count() == listed->second.dead_records + newly_dead,
                 "the edit has every death since the last commit, and no dead record returns");
  }
}

// "At least": a manifest that counts too many dead records is bad input, and loses nothing.
void StoreInvariants::CheckRecordsAreKept(const Segments& previous, uint64_t flushed_bytes,
                                          const ManifestEdit& edit) const {
  uint64_t added_records = 0, added_bytes = 0, moved_records = 0;
  for (const SegmentInfo& added : edit.added) {
    added_records += added.records;
    added_bytes += added.record_bytes;
  }
  for (const Segment& segment : previous) {
    if (segment.all_dead() || std::ranges::count(edit.removed, segment.file->number) == 0) continue;
    PINTLE_CHECK(segment.dead->count() == listed_.at(segment.file->number).dead_records,
                 "a record is dropped only once its death is durable");
    moved_records += segment.live_records();
  }
  if (flushed_bytes == 0) {
    PINTLE_CHECK(added_records >= moved_records, "a removed segment's live records are rewritten");
    return;
  }
  PINTLE_CHECK(moved_records == 0, "a flush removes only segments without live records");
  PINTLE_CHECK(added_bytes == flushed_bytes, "a flush writes every buffered record once");
  PINTLE_CHECK(previous.empty() || previous.back().file->last < edit.added.front().first,
               "flushed records are newer than all others");
}

void StoreInvariants::AfterCommit(const Committed& committed) {
  sequence_ = committed.sequence;
  in_doubt_.clear();
  removed_.merge(listed_);
  for (const Segment& segment : *committed.segments) {
    const uint64_t number = segment.file->number;
    listed_.insert(removed_.extract(number));  // without an allocation
    listed_[number] = {segment.dead->count(), segment.file};
    highest_number_ = std::max(highest_number_, number);
  }
}

void StoreInvariants::InDoubt(const ManifestEdit& edit) {
  for (const SegmentInfo& added : edit.added) in_doubt_.insert(added.number);
}

void StoreInvariants::BeforeUnlink(uint64_t number) {
  PINTLE_CHECK(!listed_.contains(number), "a committed segment is never unlinked");
  PINTLE_CHECK(!in_doubt_.contains(number), "a segment that a restart may find is not unlinked");
  const auto removed = removed_.extract(number);
  PINTLE_CHECK(removed.empty() || removed.mapped().file.expired(),
               "a segment is unlinked only after its last reader");
}

}  // namespace pintle::server::storage
