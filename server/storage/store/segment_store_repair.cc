// SegmentStore as a Repairable.
#include <algorithm>
#include <utility>

#include "base/fault_point.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/storage/fatal.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/store/copies_file.h"
#include "server/storage/store/segment_damage.h"
#include "server/storage/store/segment_store.h"

namespace pintle::server::storage {
namespace {

// Of all segments that cannot be rewritten yet.
constexpr uint64_t kMaxCopyBytes = uint64_t{32} << 20;

const Segment* FindSegment(const Segments& segments, uint64_t number) {
  const auto found = std::ranges::find_if(
      segments, [number](const Segment& each) { return each.file->number == number; });
  return found == segments.end() ? nullptr : &*found;
}

uint64_t CopyBytesOf(const Segments& segments) {
  uint64_t bytes = 0;
  for (const Segment& segment : segments) {
    const std::shared_ptr<const SegmentDamage> damage = segment.file->damage();
    if (damage == nullptr) continue;
    for (const auto& [revision, copy] : damage->copies) bytes += copy.bytes();
  }
  return bytes;
}

void DropCopies(const SegmentFile& file) {
  file.UpdateDamage([](std::shared_ptr<const SegmentDamage>& damage) {
    if (damage == nullptr) return;
    auto without = std::make_shared<SegmentDamage>(*damage);
    without->copies.clear();
    damage = std::move(without);
  });
}

// After a failure, the next round tries again.
void SaveCopies(const SegmentFiles& segment_files, const SegmentFile& file) {
  const std::shared_ptr<const SegmentDamage> damage = file.damage();
  if (damage == nullptr || damage->copies.empty()) return;
  FileSystem& files = segment_files.file_system();
  const std::string path = segment_files.CopiesPathOf(file.number);
  SegmentDamage::Copies all = DecodeCopies(files.ReadWhole(path).value_or(""), file);
  const size_t saved = all.size();
  all.insert(damage->copies.begin(), damage->copies.end());
  if (all.size() == saved) return;
  const absl::Status written = WriteDurably(files, path, EncodeCopies(all, file));
  if (!DieUnlessOkOrFull(written, "writing the store").ok())
    files.Remove(path + ".tmp").IgnoreError();
}

// If it only lacks its key list, which is not worth scarce space.
bool LeaveToNextScrub(const SegmentFile& file) {
  file.UpdateDamage([&file](std::shared_ptr<const SegmentDamage>& damage) {
    if (damage == nullptr || !damage->error.empty()) return;
    damage = nullptr;
    file.suspect = false;
  });
  return !file.suspect;
}

}  // namespace

std::vector<uint64_t> SegmentStore::SuspectSegments() const {
  const std::shared_ptr<const Segments> all = segments();
  std::vector<uint64_t> numbers;
  for (const Segment& segment : *all) {
    if (segment.file->suspect) numbers.push_back(segment.file->number);
  }
  return numbers;
}

absl::StatusOr<DamagedSegment> SegmentStore::Examine(uint64_t number, bool reread) {
  const std::shared_ptr<const Segments> all = segments();
  const Segment* const segment = FindSegment(*all, number);
  if (segment == nullptr) return absl::NotFoundError("the segment has left the store");
  if (segment->file->suspect && (reread || segment->file->damage() == nullptr))
    PINTLE_RETURN_IF_ERROR(segment_files_.CheckForDamage(*segment->file));
  const std::shared_ptr<const SegmentDamage> damage = segment->file->damage();
  if (damage == nullptr) return absl::NotFoundError("the segment is intact");
  DamagedSegment found{.path = segment_files_.PathOf(number),
                       .error = damage->error,
                       .missing = damage->Missing(*segment->dead)};
  for (kv::RevisionSpan rest : damage->holes) {
    while (rest.first <= rest.last) {
      std::optional<kv::Gap> gap = damage->FirstGap(*segment->dead, rest);
      if (!gap) break;
      rest.first = kv::RevisionAfter(gap->span.last);
      found.gaps.push_back(*std::move(gap));
    }
  }
  for (const auto& [revision, copy] : damage->copies) found.copied.push_back(revision);
  return found;
}

absl::StatusOr<uint64_t> SegmentStore::ScrubSegment(kv::Revision& from) {
  const std::shared_ptr<const Segments> all = segments();
  const auto segment = std::ranges::partition_point(
      *all, [&](const Segment& each) { return each.file->last < from; });
  if (segment == all->end()) return 0;
  from = kv::RevisionAfter(segment->file->last);
  PINTLE_RETURN_IF_ERROR(segment_files_.CheckForDamage(*segment->file));
  return segment->file->file_bytes;
}

uint64_t SegmentStore::AddCopies(uint64_t number, std::vector<RecordBuffer::Record> copies) {
  const std::shared_ptr<const Segments> all = segments();
  const Segment* const segment = FindSegment(*all, number);
  if (segment == nullptr || copies.empty()) return 0;
  uint64_t taken = 0;
  segment->file->UpdateDamage([&](std::shared_ptr<const SegmentDamage>& damage) {
    if (damage == nullptr) return;
    auto with = std::make_shared<SegmentDamage>(*damage);
    for (RecordBuffer::Record& copy : copies) {
      const kv::Revision revision = copy.id.revision;
      if (damage->InHole(revision) && !DeadSet::Cursor(*segment->dead).Contains(revision))
        with->copies.try_emplace(revision, std::move(copy));
    }
    const uint64_t added = with->copies.size() - damage->copies.size();
    if (added > damage->Missing(*segment->dead)) return;
    taken = added;
    damage = std::move(with);
  });
  return taken;
}

absl::StatusOr<bool> SegmentStore::RewriteDamaged(uint64_t number) {
  absl::Status status = PrepareRewrite();
  std::optional<StoreContents> now = Contents(kv::kFirstStateKey);
  const Segment* const segment = FindSegment(*now->segments, number);
  if (segment == nullptr) return true;
  const SegmentFile& file = *segment->file;
  if (!MayCopyFrozenSegments() && LeaveToNextScrub(file)) return false;
  // A futile attempt would take the last free bytes from the WAL.
  const bool fits = files_.FreeBytes(options_.directory).value_or(UINT64_MAX) > file.file_bytes;
  const bool rewrites = status.ok() && fits && !segment->lacks_records();
  if (rewrites) {
    base::FaultPoint("store.before_repair");
    status = Rewrite(*now, std::span(segment, 1));
  }
  const bool replaced = rewrites && status.ok();
  const bool contradicts = absl::IsDataLoss(status) && !kv::IsUnreadable(status);
  if (contradicts) files_.Remove(segment_files_.CopiesPathOf(number)).IgnoreError();
  if (contradicts || (!replaced && CopyBytesOf(*now->segments) > kMaxCopyBytes)) DropCopies(file);
  if (fits && !rewrites) SaveCopies(segment_files_, file);
  now.reset();  // it pins the damaged file
  if (rewrites) PINTLE_RETURN_IF_ERROR(AfterRewrite(status));
  if (!rewrites) PINTLE_RETURN_IF_ERROR(status);
  return replaced;
}

absl::Status SegmentStore::ScrubManifest() {
  PINTLE_RETURN_IF_ERROR(failure_);
  if (const absl::Status read = manifest_.Verify(); !read.ok()) {
    base::LogWarning("writing the manifest anew: {}", std::string(read.message()));
    ++unflushed_bytes_;  // forces a commit
  }
  return Flush();
}

}  // namespace pintle::server::storage
