#include "kv/mvcc/write_txn.h"

#include <memory>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "kv/errors.h"
#include "kv/mvcc/range.h"
#include "kv/record/record.h"

namespace pintle::kv {
namespace {

constexpr int64_t kManyDeletions = 4096;

}  // namespace

absl::Status WriteTxn::CheckLease(const PutRequest& request) const {
  if (request.lease && !state_.leases.Find(request.lease).has_value()) return ErrLeaseNotFound();
  return absl::OkStatus();
}

absl::Status WriteTxn::CheckPrevious(const PutRequest& request) const {
  if (!request.ignore_value && !request.ignore_lease) return absl::OkStatus();
  const KeyEntry* entry = state_.keys.Find(request.key);
  return entry == nullptr || !entry->live() ? ErrKeyNotFound() : absl::OkStatus();
}

absl::Status WriteTxn::HoldValue(const PutRequest& request) {
  auto pair = state_.records.Get(state_.keys.Find(request.key)->revision());
  if (!pair.ok()) return ErrApplyMustWait(pair.status());
  held_.push_back(*std::move(pair));
  return absl::OkStatus();
}

ReadPlanner& WriteTxn::planner() {
  constexpr ReadLimits kWithinApply{.work_bytes = size_t{64} << 10};
  return planner_ ? *planner_ : planner_.emplace(kWithinApply, *counts_, &state_.records);
}

void WriteTxn::Store(const KeyValueView& pair, const KeyEntry* current) {
  const Revision revision = NextRevision();
  ++changes_;
  const bool tombstone = pair.version == 0;
  if (current != nullptr) current->PrefetchSuccessor();
  state_.records.ReleaseEvicted();
  EncodedKeyValue record = ShareKeyValue(pair);
  const auto bytes = static_cast<int64_t>(RecordKeyBytes(tombstone) + record->size());
  const bool replaces = current != nullptr && current->live();
  state_.Resize(pair.key, bytes,
                (replaces ? current->AsOld().bytes_with_key() : 0) + (tombstone ? bytes : 0));
  state_.batch.PutShared(InlineRecordKey(revision, tombstone).view(), record);
  // Apply never reads a tombstone, and those of a large deletion would only flush the cache.
  if (!tombstone || changes_ <= kManyDeletions) {
    state_.records.Add({.revision = revision,
                        .pair = record,
                        .outdated = current == nullptr ? Revision() : current->revision(),
                        .outdated_bytes = current == nullptr ? 0 : current->newest().record_bytes});
  }

  Event& event = events_.emplace_back();
  event.type = tombstone ? EventType::kDelete : EventType::kPut;
  event.revision = revision;
  event.key = base::BytesOrView::View(KeyIn(record, pair));
  event.create_revision = pair.create_revision;
  event.previous = PreviousOf(current, revision.main, state_.compact_revision);
  event.kv = std::move(record);
  state_.keys.Add(pair.key, current,
                  {.revision = revision,
                   .create_revision = pair.create_revision,
                   .version = pair.version,
                   .lease = pair.lease,
                   .record_bytes = event.kv->size()});
}

PutResult WriteTxn::Put(const PutRequest& request) {
  const Revision revision = NextRevision();
  const KeyEntry* current = state_.keys.Find(request.key);
  const bool exists = current != nullptr && current->live();
  EncodedKeyValue previous;
  if (exists && request.prev_kv && responds())
    previous = planner().Previous(state_.Source(this->revision()), *current, ops_);
  ++ops_;

  const LeaseId old_lease = exists ? current->lease() : LeaseId();
  KeyValueView pair{.key = request.key,
                    .value = request.value,
                    .create_revision = exists ? current->create_revision() : revision.main,
                    .mod_revision = revision.main,
                    .version = exists ? current->version() + 1 : 1,
                    .lease = request.ignore_lease ? old_lease : request.lease};
  EncodedKeyValue held;  // released with this put, so that the next one reuses its memory
  if (request.ignore_value) {
    PINTLE_CHECK(next_held_ < held_.size(), "HoldValue comes before Put");
    held = std::move(held_[next_held_++]);
    KeyValueView kept;
    ParseKeyValue(*held, kept);           // the reader has validated it
    if (exists) pair.value = kept.value;  // or this transaction has deleted it
  }
  if (old_lease != pair.lease) {
    if (old_lease) state_.leases.Detach(old_lease, request.key);
    if (pair.lease) state_.leases.Attach(pair.lease, request.key);
  }

  Store(pair, current);
  return {.revision = revision.main, .prev_kv = std::move(previous)};
}

void WriteTxn::Delete(std::string_view key) {
  const KeyEntry* current = state_.keys.Find(key);
  if (current->lease()) state_.leases.Detach(current->lease(), key);
  Store({.key = key, .mod_revision = NextRevision().main}, current);
}

void WriteTxn::ExpectDeletions(int64_t count) {
  if (count < kManyDeletions) return;
  // The margin is for the request's puts, and for the state that is written with the batch.
  const auto more = static_cast<size_t>(count + kManyDeletions);
  events_.reserve(events_.size() + more);
  state_.batch.ops.reserve(state_.batch.ops.size() + more);
}

// A walk does not survive a change of its tree, but the bytes of the keys last until the batch is
// published.
template <typename Walk>
int64_t WriteTxn::DeleteAll(const Walk& walk) {
  constexpr size_t kKeysPerWalk = 256;
  absl::InlinedVector<std::string_view, kKeysPerWalk> keys;
  int64_t deleted = 0;
  do {
    keys.clear();
    walk([&](std::string_view key) {
      keys.push_back(key);
      return keys.size() < kKeysPerWalk;
    });
    for (const std::string_view key : keys) Delete(key);
    deleted += std::ssize(keys);
  } while (keys.size() == kKeysPerWalk);
  return deleted;
}

void WriteTxn::DeleteKeysOf(LeaseId lease) {
  ExpectDeletions(CountKeysOf(state_.leases.roots(), lease));
  DeleteAll([&](const auto& visit) { VisitKeysOf(state_.leases.roots(), lease, visit); });
}

DeleteRangeResult WriteTxn::DeleteRange(const DeleteRangeRequest& request) {
  DeleteRangeResult result;
  if (request.prev_kv && responds()) {
    result.prev_kvs = Range({.range = request.range}).value().kvs;  // the newest is never compacted
  } else {
    ++ops_;
  }
  result.deleted = DeleteAll([&](const auto& visit) {
    WalkRange<Visiting::kLive>(state_.keys.root(), request.range,
                               [&](const KeyEntry& entry) { return visit(entry.key()); });
  });
  result.revision = revision();
  return result;
}

absl::StatusOr<RangeResult> WriteTxn::Range(const RangeRequest& request) {
  const RangeSource source = state_.Source(revision());
  PINTLE_ASSIGN_OR_RETURN(const int64_t at, ReadRevision(source, request));
  RangeResult result;
  if (responds()) PINTLE_RETURN_IF_ERROR(planner().Range(source, request, at, ops_++, result));
  return result;
}

}  // namespace pintle::kv
