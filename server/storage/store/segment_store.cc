// SegmentStore in memory: applying batches, and reading. segment_store_*.cc have the rest.
#include "server/storage/store/segment_store.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "base/fault_point.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/storage/store/rewrite_plan.h"

namespace pintle::server::storage {
namespace {

constexpr uint64_t kStateChangeOverheadBytes = 128;

std::shared_ptr<const DeadSet> UnionOf(const DeadSet& a, const DeadSet& b) {
  return std::make_shared<DeadSet>(DeadSet::Union(std::array{&a, &b}));
}

// Those of the sorted `dead` that lie in `segment` and are not marked yet.
DeadSet NewlyDead(const Segment& segment, std::span<const kv::DeadRecord> dead) {
  std::vector<kv::Revision> revisions;
  uint64_t bytes = 0;
  DeadSet::Cursor marked(*segment.dead);
  for (auto at = std::ranges::lower_bound(dead, segment.file->first, {}, &kv::DeadRecord::revision);
       at != dead.end() && at->revision() <= segment.file->last; ++at) {
    if (marked.Contains(at->revision())) continue;
    revisions.push_back(at->revision());
    bytes += at->bytes;
  }
  return {revisions, std::min(bytes, segment.live_bytes())};
}

}  // namespace

absl::Status SegmentStore::Add(const kv::BackendBatch::Op& op) {
  unflushed_bytes_ += op.key.size() + op.value->size();
  const std::optional<kv::RecordId> id = kv::ParseRecordKey(op.key);
  if (!id && std::string_view(op.key) >= kv::kFirstStateKey) {
    const bool is_new =
        contents_.state_changes.insert_or_assign(std::string(op.key), op.value).second;
    if (is_new) unflushed_bytes_ += kStateChangeOverheadBytes;
    return absl::OkStatus();
  }
  if (!id || op.value == nullptr || id->revision <= newest_record_)
    return absl::DataLossError("a record is invalid or out of order: " + kv::Printable(op.key));
  newest_record_ = id->revision;
  contents_.buffer.Append({*id, op.value});
  return absl::OkStatus();
}

void SegmentStore::MarkDead(const std::deque<kv::DeadRecord>& list, StoreContents& contents) {
  const std::vector<kv::DeadRecord> dead = kv::SortedDeadRecords(list);
  auto segments = std::make_shared<Segments>(*contents.segments);
  for (Segment& segment : *segments) {
    const DeadSet added = NewlyDead(segment, dead);
    if (added.count() == 0) continue;
    segment.dead = UnionOf(*segment.dead, added);
    std::shared_ptr<const DeadSet>& unflushed = unflushed_dead_[segment.file->number];
    unflushed = UnionOf(unflushed == nullptr ? DeadSet() : *unflushed, added);
    if (segment.all_dead()) unflushed_bytes_ += segment.file->record_bytes;
  }
  contents.segments = std::move(segments);
  contents.buffer.Remove(dead);  // these are never written
}

absl::Status SegmentStore::Apply(const kv::BackendBatch& batch) {
  PINTLE_RETURN_IF_ERROR(failure_);
  base::FaultPoint("store.before_apply");
  std::optional<StoreContents> marked;  // what it replaces is freed outside the lock
  SegmentUsage usage;
  if (batch.dead != nullptr) {
    marked = Contents(kv::kFirstStateKey);
    MarkDead(*batch.dead, *marked);
    usage = UsageOf(*marked->segments, options_.segment_bytes);
  }
  {
    const base::MutexLock lock(mutex_);
    if (marked) {
      std::swap(contents_.segments, marked->segments);
      std::swap(contents_.buffer, marked->buffer);
      usage_.segments = usage;
    }
    for (size_t i = 0; i < batch.ops.size(); ++i) {
      constexpr size_t kAhead = 8;  // sharing a value waits for its reference count
      if (i + kAhead < batch.ops.size()) __builtin_prefetch(batch.ops[i + kAhead].value->data());
      failure_.Update(Add(batch.ops[i]));
    }
  }
  marked.reset();  // it pins segments that the flush may remove
  PINTLE_RETURN_IF_ERROR(failure_);
  if (!unlisted_.empty()) RemoveUnlisted(/*were_ahead=*/true);
  ++unflushed_batches_;
  if (batch.sequence) applied_ = batch.sequence;
  if (!no_space_.ok()) return no_space_;
  return unflushed_bytes_ >= options_.segment_bytes ? Flush() : absl::OkStatus();
}

StoreContents SegmentStore::Contents(std::string_view last) const {
  const base::MutexLock lock(mutex_);
  if (last > kv::kFirstStateKey) return contents_;
  StoreContents records(segment_files_);
  records.segments = contents_.segments;
  records.buffer = contents_.buffer;
  records.state = contents_.state;
  return records;
}

absl::StatusOr<std::string> SegmentStore::Get(std::string_view key) const {
  if (const std::optional<kv::RecordId> id = kv::ParseRecordKey(key)) return GetRecord(*this, *id);
  const base::MutexLock lock(mutex_);
  return contents_.Get(key);
}

absl::Status SegmentStore::GetRecords(std::span<kv::RecordSlot> slots) const {
  StoreContents on_disk(segment_files_);
  {
    const base::MutexLock lock(mutex_);
    contents_.buffer.Fill(slots);
    on_disk.segments = contents_.segments;
  }
  return on_disk.GetRecords(slots);
}

std::shared_ptr<const Segments> SegmentStore::segments() const {
  const base::MutexLock lock(mutex_);
  return contents_.segments;
}

void SegmentStore::Prefetch(std::string_view key) const {
  StoreContents on_disk(segment_files_);
  on_disk.segments = segments();
  on_disk.Prefetch(key);
}

absl::Status SegmentStore::Scan(
    std::string_view first, std::string_view last,
    const std::function<bool(std::string_view, std::string_view)>& visit) const {
  return Contents(last).Scan(first, last, visit);
}

std::unique_ptr<const kv::BackendReader> SegmentStore::NewSnapshot() const {
  const base::MutexLock lock(mutex_);
  return std::make_unique<FrozenContents>(contents_);
}

kv::Sequence SegmentStore::durable_sequence() const {
  const base::MutexLock lock(mutex_);
  return durable_;
}

SpaceUsage SegmentStore::usage() const {
  const base::MutexLock lock(mutex_);
  return usage_;
}

}  // namespace pintle::server::storage
