// SegmentStore on disk: opening, flushing, rewriting and removing files.
#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/storage/log/log_place.h"
#include "server/storage/store/rewrite_plan.h"
#include "server/storage/store/segment_store.h"
#include "server/storage/store/segment_writer.h"
#include "server/storage/store/unlisted_segments.h"

namespace pintle::server::storage {
namespace {

bool CopiesAddUp(std::span<const Segment> inputs, const SegmentInfo& output) {
  uint64_t records = 0, bytes = 0;
  bool damaged = false;
  for (const Segment& input : inputs) {
    records += input.live_records();
    bytes += input.live_bytes();
    const std::shared_ptr<const SegmentDamage> damage = input.file->damage();
    damaged = damaged || (damage != nullptr && !damage->error.empty());
  }
  return !damaged || (output.records == records && output.record_bytes == bytes);
}

}  // namespace

SegmentStore::SegmentStore(const SegmentStoreOptions& options)
    : options_(options),
      own_files_(options.files == nullptr ? MakePosixFileSystem() : nullptr),
      files_(options.files == nullptr ? *own_files_ : *options.files),
      segment_files_(files_, options.directory, options.max_open_files),
      manifest_(files_, options.directory, options.min_manifest_growth_bytes),
      contents_(segment_files_) {}

SegmentStore::~SegmentStore() {
  if (options_.flush_on_close) Flush().IgnoreError();  // the WAL has what this cannot save
}

absl::StatusOr<std::unique_ptr<SegmentStore>> SegmentStore::Open(
    const SegmentStoreOptions& options) {
  std::unique_ptr<SegmentStore> store(new SegmentStore(options));
  store->failure_ = store->Load();
  PINTLE_RETURN_IF_ERROR(store->failure_);
  store->RemoveUnlisted(/*were_ahead=*/false);
  return store;
}

absl::Status SegmentStore::Load() {
  absl::StatusOr<Committed> found = manifest_.Load();
  if (absl::IsNotFound(found.status())) {
    PINTLE_RETURN_IF_ERROR(Create());
    found = Committed();
  }
  PINTLE_RETURN_IF_ERROR(found.status());
  const Segments& segments = *found->segments;
  invariants_.Opened(*found);
  PINTLE_RETURN_IF_ERROR(CheckFiles(segments));
  if (!segments.empty()) newest_record_ = segments.back().file->last;
  applied_ = found->sequence;
  const base::MutexLock lock(mutex_);
  contents_.segments = found->segments;
  contents_.state = found->state;
  durable_ = found->sequence;
  usage_.segments = UsageOf(segments, options_.segment_bytes);
  return absl::OkStatus();
}

// The manifest comes first, so that segments without one are always a sign of damage.
absl::Status SegmentStore::Create() {
  const std::string& directory = options_.directory;
  if (files_.Exists(directory + "/CURRENT")) {
    return absl::FailedPreconditionError(
        absl::StrCat(directory, " is the store of an earlier release, and is not converted"));
  }
  PINTLE_RETURN_IF_ERROR(files_.MakeFolder(directory));
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files_.List(directory));
  for (const std::string& name : names) {
    if (SegmentFiles::NumberOf(name))
      return absl::DataLossError(absl::StrCat(directory, " has ", name, " but no manifest"));
  }
  PINTLE_RETURN_IF_ERROR(manifest_.Commit({}, Committed()));
  return files_.SyncFolder(ParentOf(directory));
}

// Finds what a crash has left. The manifest may be outdated, and the other files the only copy of
// their records, so they go only if every segment is there and once the store has caught up.
absl::Status SegmentStore::CheckFiles(const Segments& segments) {
  bool complete = true;
  for (const Segment& segment : segments) {
    const SegmentFile& file = *segment.file;
    const absl::StatusOr<uint64_t> size = files_.FileSize(segment_files_.PathOf(file.number));
    if (!absl::IsNotFound(size.status()) && !absl::IsInternal(size.status()))
      PINTLE_RETURN_IF_ERROR(size.status());
    if (size.value_or(0) != file.file_bytes) {
      segment_files_.Suspect(file);
      complete = false;
    }
    next_number_ = std::max(next_number_, file.number + 1);
  }
  PINTLE_ASSIGN_OR_RETURN(unlisted_, FindUnlistedSegments(files_, options_.directory, segments));
  if (!unlisted_.empty()) next_number_ = std::max(next_number_, unlisted_.rbegin()->first + 1);
  if (!complete || !options_.removes_unlisted) unlisted_.clear();
  return absl::OkStatus();
}

// After a failure, the next start tries again.
void SegmentStore::RemoveUnlisted(bool were_ahead) {
  std::erase_if(unlisted_, [&](const auto& file) {
    const bool was_unreadable = file.second == kv::kLastRevision;
    if (file.second > newest_record_ && !was_unreadable) return false;
    const std::string path = segment_files_.PathOf(file.first);
    if (!was_unreadable && IsRedundantSegment(files_, path, *this, were_ahead)) {
      Unlink(file.first);
    } else if (const absl::Status moved = SetAsideSegment(files_, path); !moved.ok()) {
      base::LogWarning("failed to set a segment aside: {}", moved.ToString());
    }
    return true;
  });
}

absl::Status SegmentStore::Flush() {
  PINTLE_RETURN_IF_ERROR(failure_);
  if (unflushed_bytes_ == 0 && unflushed_dead_.empty() && applied_ == durable_sequence())
    return absl::OkStatus();
  if (!no_space_.ok() && !MayHaveSpace()) return no_space_;
  absl::Status status = AfterWriting(FlushNow());
  no_space_ = absl::IsResourceExhausted(status) ? status : absl::OkStatus();
  return status;
}

// A futile attempt would take the last free bytes from the WAL, again and again.
bool SegmentStore::MayHaveSpace() const {
  const uint64_t needed = Contents(kv::kFirstStateKey).buffer.bytes() + manifest_.bytes();
  return files_.FreeBytes(options_.directory).value_or(needed) >=
         std::min<uint64_t>(needed, 2 * options_.segment_bytes);
}

absl::Status SegmentStore::FlushNow() {
  const StoreContents now = Contents(/*last=*/"\xff");
  ManifestEdit edit{.dead = unflushed_dead_, .state = now.state_changes};
  mean_batch_bytes_ = now.buffer.bytes() / std::max<uint64_t>(unflushed_batches_, 1);
  PINTLE_ASSIGN_OR_RETURN(edit.added, WriteBuffer(now.buffer));
  auto segments = std::make_shared<Segments>();
  for (const Segment& segment : *now.segments) {
    if (segment.all_dead()) {
      edit.removed.push_back(segment.file->number);
      edit.dead.erase(segment.file->number);
    } else {
      segments->push_back(segment);
    }
  }
  for (const SegmentInfo& info : edit.added) segments->emplace_back(info);
  const Committed next{applied_, std::move(segments),
                       std::make_shared<StateTable>(now.state->With(edit.state))};
  PINTLE_RETURN_IF_ERROR(Commit(edit, next, *now.segments, now.buffer.bytes()));
  unflushed_bytes_ = unflushed_batches_ = 0;
  unflushed_dead_.clear();
  StateChanges committed;  // freed outside the lock, as the buffer is with `now`
  const base::MutexLock lock(mutex_);
  contents_.segments = next.segments;
  contents_.buffer = {};
  contents_.state = next.state;
  committed.swap(contents_.state_changes);
  durable_ = applied_;
  usage_.flushed_bytes += now.buffer.bytes();
  return absl::OkStatus();
}

// In equal parts, none of them smaller than a full segment unless it is the only one.
absl::StatusOr<std::vector<SegmentInfo>> SegmentStore::WriteBuffer(const RecordBuffer& buffer) {
  const uint64_t parts = std::max<uint64_t>(1, buffer.bytes() / options_.segment_bytes);
  const uint64_t part_bytes = (buffer.bytes() + parts - 1) / parts;
  std::vector<SegmentInfo> written;
  std::string next;
  for (uint64_t left = buffer.bytes(); left > 0; left -= written.back().record_bytes) {
    PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<SegmentWriter> writer, NewSegment());
    buffer.ForEach(next, [&](const RecordBuffer::Record& record) {
      return writer->Add(record.key().view(), *record.value) && writer->record_bytes() < part_bytes;
    });
    PINTLE_ASSIGN_OR_RETURN(const SegmentInfo info, writer->Finish());
    written.push_back(info);
    next = kv::RecordKey({info.last.main, info.last.sub + 1}, /*tombstone=*/false);
  }
  return written;
}

// A record may go only once its death is durable: replaying the WAL from an older commit could read
// it.
absl::Status SegmentStore::PrepareRewrite() {
  PINTLE_RETURN_IF_ERROR(failure_);
  return unflushed_dead_.empty() && no_space_.ok() ? absl::OkStatus() : Flush();
}

// Neither a damaged segment nor a rewrite that did not fit stops the writes.
absl::Status SegmentStore::AfterRewrite(const absl::Status& status) {
  AfterWriting(absl::IsDataLoss(status) ? absl::OkStatus() : status).IgnoreError();
  return failure_;
}

absl::StatusOr<bool> SegmentStore::RewriteNext(RewritePass& pass) {
  PINTLE_RETURN_IF_ERROR(PrepareRewrite());
  RemoveRetired();
  if (!pass.first_new_segment) pass.first_new_segment = next_number_;
  std::optional<StoreContents> now = Contents(kv::kFirstStateKey);
  const std::span<const Segment> inputs = Plan(*now->segments, pass);
  if (inputs.empty()) return false;
  const uint64_t first_input = inputs.front().file->number;
  const absl::Status status = Rewrite(*now, inputs);
  now.reset();  // it pins the inputs
  PINTLE_RETURN_IF_ERROR(AfterRewrite(status));
  pass.result = status;
  if (status.ok()) {
    pass.skipped.clear();  // they may fit now
  } else if (!std::exchange(pass.merges, false)) {
    pass.skipped.insert(first_input);
  }
  return pass.skipped.size() < kMaxFailedRewrites;
}

std::span<const Segment> SegmentStore::Plan(const Segments& segments, RewritePass& pass) const {
  const uint64_t full = options_.segment_bytes;
  const std::span<const Segment> best = PlanRewrite(segments, full, pass, /*spare_frozen=*/false);
  const auto is_frozen = [](const Segment& segment) { return segment.file->frozen_readers > 0; };
  const bool spares = std::ranges::any_of(best, is_frozen) && !MayCopyFrozenSegments();
  for (const Segment& segment : segments) {
    const double garbage_share = spares && is_frozen(segment) ? segment.garbage_share() : 0;
    segment.file->unneeded_bytes = static_cast<uint64_t>(garbage_share * segment.file->file_bytes);
    if (segment.garbage_bytes() > 0 && segment.lacks_records())
      pass.result = segment_files_.Unreadable(*segment.file, "it waits for a repair", {});
  }
  pass.waits_for_readers = spares;
  return spares ? PlanRewrite(segments, full, pass, /*spare_frozen=*/true) : best;
}

// That takes space until the reader is done. Never doing it would let overlapping readers stop all
// maintenance.
bool SegmentStore::MayCopyFrozenSegments() const {
  uint64_t copied = 0;
  for (const Retired& file : retired_) copied += file.copied_bytes;
  const uint64_t full = options_.segment_bytes;
  return copied < usage().segments.live_bytes / 4 + 2 * full &&
         files_.FreeBytes(options_.directory).value_or(UINT64_MAX) >= kAmpleFreeSegments * full;
}

// Leaves the buffer and the state as the last flush committed them.
absl::Status SegmentStore::Rewrite(const StoreContents& contents, std::span<const Segment> inputs) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<SegmentWriter> writer, NewSegment());
  ManifestEdit edit;
  for (const Segment& input : inputs) {
    PINTLE_RETURN_IF_ERROR(segment_files_.Scan(
        input, {{}, kv::kLastRevision},
        [&](std::string_view key, std::string_view value) { return writer->Add(key, value); }));
    edit.removed.push_back(input.file->number);
  }
  PINTLE_ASSIGN_OR_RETURN(const SegmentInfo output, writer->Finish());
  if (!CopiesAddUp(inputs, output))
    return absl::DataLossError("the copies of unreadable records do not match the manifest");
  base::FaultPoint("store.rewritten");
  const Segments& all = *contents.segments;
  auto segments = std::make_shared<Segments>(all.data(), inputs.data());
  if (output.records > 0) segments->emplace_back(edit.added.emplace_back(output));
  segments->insert(segments->end(), inputs.data() + inputs.size(), all.data() + all.size());
  const Committed next{durable_sequence(), std::move(segments), contents.state};
  PINTLE_RETURN_IF_ERROR(Commit(edit, next, all, /*flushed_bytes=*/0));
  const base::MutexLock lock(mutex_);
  contents_.segments = next.segments;
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<SegmentWriter>> SegmentStore::NewSegment() {
  uncommitted_.push_back(next_number_);
  return SegmentWriter::Create(segment_files_, next_number_++,
                               SegmentWriter::PieceBytesFor(mean_batch_bytes_));
}

absl::Status SegmentStore::Commit(const ManifestEdit& edit, const Committed& next,
                                  const Segments& previous, uint64_t flushed_bytes) {
  invariants_.BeforeCommit(previous, flushed_bytes, edit, next);
  const absl::Status status = manifest_.Commit(edit, next);
  if (manifest_.in_doubt()) invariants_.InDoubt(edit);
  PINTLE_RETURN_IF_ERROR(status);
  invariants_.AfterCommit(next);
  for (const SegmentInfo& added : edit.added) std::erase(uncommitted_, added.number);
  const std::set<uint64_t> removed(edit.removed.begin(), edit.removed.end());
  for (const Segment& segment : previous) {
    if (!removed.contains(segment.file->number)) continue;
    const SegmentFile& file = *segment.file;
    file.unneeded_bytes = file.file_bytes;
    retired_.push_back({file.number, file.file_bytes, segment.live_bytes(), segment.file});
  }
  const SegmentUsage usage = UsageOf(*next.segments, options_.segment_bytes);
  const base::MutexLock lock(mutex_);
  usage_.segments = usage;
  return absl::OkStatus();
}

absl::Status SegmentStore::AfterWriting(absl::Status status) {
  if (!absl::IsResourceExhausted(status)) failure_ = status;
  if (!manifest_.in_doubt()) {
    for (const uint64_t number : std::exchange(uncommitted_, {})) retired_.push_back({number});
  }
  RemoveRetired();
  return status;
}

// After a failure, the next start tries again.
void SegmentStore::Unlink(uint64_t number) {
  invariants_.BeforeUnlink(number);
  if (const absl::Status removed = segment_files_.Remove(number); !removed.ok())
    base::LogWarning("failed to remove a segment: {}", removed.ToString());
}

void SegmentStore::RemoveRetired() {
  if (retired_.empty() || !failure_.ok()) return;
  uint64_t left_bytes = 0;
  std::erase_if(retired_, [&](const Retired& file) {
    if (!file.pin.expired()) {
      left_bytes += file.file_bytes;
      return false;
    }
    base::FaultPoint("store.before_unlink");
    Unlink(file.number);
    return true;
  });
  const base::MutexLock lock(mutex_);
  usage_.retired_bytes = left_bytes;
}

}  // namespace pintle::server::storage
