#include "server/archive/writer/indexer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/status_macros.h"
#include "server/archive/format/listing.h"
#include "server/archive/writer/series_index.h"

namespace pintle::server::archive {
namespace {

constexpr size_t kDirectoriesReadBack = 2;
constexpr size_t kMaxUnreadSegments = 1024;
constexpr size_t kReadsPerIndexStep = 4;

}  // namespace

void Indexer::Note(const std::string& series, const FileName& name, const Contents& segment) {
  if (series != series_) {
    Reset();
    series_ = series;
    ungroupable_ = 0;
    is_following_ = segment.previous_path.empty();
  } else if (is_following_ && name.first != newest_.last + 1) {
    Reset();
  }
  newest_ = name;
  chain_ = segment.origin.epochs;
  if (!is_following_ || !name.has_records()) {
    if (!is_following_ || !run_.empty()) ++segments_;
  } else if (unread_.empty() && !IsRunComplete()) {
    Add(name, segment);
  } else {
    unread_.push_back(name);
    if (unread_.size() > kMaxUnreadSegments) unread_.pop_front();
  }
}

void Indexer::Reset() {
  is_following_ = false;
  segments_ = 0;
  run_ = {};
  run_end_ = 0;
  unread_.clear();
  group_.reset();
}

bool Indexer::has_work() const {
  if (!is_following_) return segments_ > options_.segments_per_run / 2;
  return IsRunComplete() || group_ || !unread_.empty();
}

bool Indexer::IsRunComplete() const {
  return !run_.empty() && (segments_ >= options_.segments_per_run || run_.is_full() ||
                           (!unread_.empty() && unread_.front().first > run_end_ + 1));
}

void Indexer::Step() {
  const absl::Status done = has_work() ? TakeStep() : absl::OkStatus();
  if (done.ok()) return;
  base::LogWarning("cannot index the archive, so history and undo may be slower: {}",
                   std::string(done.message()));
  Reset();
}

absl::Status Indexer::TakeStep() {
  if (!is_following_) return FindUnindexed();
  if (group_) PINTLE_RETURN_IF_ERROR(ContinueGroup());
  for (size_t i = 0; i < kReadsPerIndexStep && !unread_.empty() && !IsRunComplete(); ++i)
    PINTLE_RETURN_IF_ERROR(ReadBack());
  return IsRunComplete() ? WriteRun() : absl::OkStatus();
}

absl::StatusOr<std::vector<IndexName>> Indexer::ListOwnIndexes() const {
  PINTLE_ASSIGN_OR_RETURN(std::vector<IndexName> indexes, ListIndexes(files_.bucket(), series_));
  std::erase_if(indexes, [&](const IndexName& each) { return !IsOwnFile(each.range, chain_); });
  return indexes;
}

absl::Status Indexer::FindUnindexed() {
  Bucket& bucket = files_.bucket();
  PINTLE_ASSIGN_OR_RETURN(const std::vector<IndexName> indexes, ListOwnIndexes());
  int64_t indexed = 0;
  for (const IndexName& index : indexes) {
    if (index.kind == IndexKind::kRun) indexed = std::max(indexed, index.range.last);
  }
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> log, ListLogDirectories(bucket, series_));
  while (!log.empty() && log.back() != DirectoryOf(newest_)) log.pop_back();
  for (size_t left = kDirectoriesReadBack; left > 0 && !log.empty(); --left, log.pop_back()) {
    PINTLE_ASSIGN_OR_RETURN(const ListedFiles listed, ListSegments(bucket, series_, log.back()));
    for (const FileName& name : listed.files) {
      // An index is named after its last part, so one of older segments would have format 1.
      if (name.has_epoch() && name.has_records() && name.last > indexed &&
          name.last <= newest_.last && IsOwnFile(name, chain_))
        unread_.push_back(name);
    }
  }
  std::ranges::stable_sort(unread_, {},
                           [](const FileName& each) { return std::pair(each.first, -each.last); });
  while (unread_.size() > kMaxUnreadSegments) unread_.pop_front();
  is_following_ = true;
  segments_ = 0;
  return absl::OkStatus();
}

absl::Status Indexer::ReadBack() {
  const FileName name = unread_.front();
  unread_.pop_front();
  if (name.last <= run_end_) return absl::OkStatus();
  const absl::StatusOr<Contents> segment = files_.Read(PathOf(series_, name));
  if (absl::IsUnavailable(segment.status())) return segment.status();
  // Encrypting an unencrypted file, which may be forged, would make readers trust it.
  if (segment.ok() && segment->key_id == files_.keys().writing_id()) Add(name, *segment);
  return absl::OkStatus();
}

void Indexer::Add(const FileName& name, const Contents& segment) {
  if (!run_.empty() && name.first > run_end_ + 1) {  // it begins the next run
    unread_.push_front(name);
    return;
  }
  // One huge revision stays without an index.
  if (segment.entries.size() > kMaxIndexBytes) return;
  const std::optional<std::vector<StoredRecord>> records = RecordsOf(segment.entries);
  if (!records) return;
  if (!run_.AgreesWith(name, segment, *records)) run_ = {};
  run_.AddPart(name, segment, KeyListOf(*records, segment.authors));
  run_.AddValues(*records);
  run_end_ = name.last;
  ++segments_;
}

absl::Status Indexer::WriteRun() {
  // So few are as cheap to read as their values, which would double the uploads of a bulk load.
  constexpr size_t kFewSegments = 8;
  if (run_.is_full() && segments_ <= kFewSegments) run_.DropValues();
  segments_ = 0;
  PINTLE_RETURN_IF_ERROR(
      std::exchange(run_, {}).Write(files_, series_, IndexKind::kRun, newest_.writer));
  if (group_) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const std::vector<IndexName> indexes, ListOwnIndexes());
  group_ = RunGroup::Plan(indexes, ungroupable_, options_.runs_per_group);
  return absl::OkStatus();
}

absl::Status Indexer::ContinueGroup() {
  absl::Status done = group_->Step(files_, series_, newest_.writer);
  if (absl::IsUnavailable(done)) return done;
  if (!done.ok()) ungroupable_ = group_->last_revision();
  if (!done.ok() || group_->is_done()) group_.reset();
  return absl::OkStatus();
}

}  // namespace pintle::server::archive
