#include "server/archive/reader/fold.h"

#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "base/status_macros.h"

namespace pintle::server::archive {

absl::Status Fold::Add(const Change& change) {
  constexpr size_t kBatchBytes = size_t{1} << 20;
  const std::string key(change.pair.key);
  const auto previous = live_.find(key);
  if (previous != live_.end()) dead_.push_back(previous->second.record);
  if (change.id.tombstone) {
    if (previous != live_.end()) live_.erase(previous);
    return absl::OkStatus();
  }
  const kv::Revision revision = change.id.revision;
  Version& version = previous != live_.end() ? previous->second : live_[key];
  version.record = {.main = revision.main, .sub = static_cast<uint32_t>(revision.sub)};
  version.record.bytes = static_cast<uint32_t>(kv::RecordKeyBytes(false) + change.encoded.size());
  version.lease = change.pair.lease;
  batch_.Put(kv::InlineRecordKey(revision, /*tombstone=*/false).view(), change.encoded);
  batch_bytes_ += version.record.bytes;
  return batch_bytes_ < kBatchBytes ? absl::OkStatus() : Write();
}

// A batch's dead records must be of earlier batches.
absl::Status Fold::Write() {
  batch_bytes_ = 0;
  PINTLE_RETURN_IF_ERROR(backend_.TakeBatch(std::exchange(batch_, {})));
  if (dead_.empty()) return absl::OkStatus();
  kv::BackendBatch removal;
  removal.dead = std::make_shared<const std::deque<kv::DeadRecord>>(std::exchange(dead_, {}));
  return backend_.TakeBatch(std::move(removal));
}

absl::Status Fold::Finish(int64_t revision, const Replayed& replayed) {
  PINTLE_RETURN_IF_ERROR(Write());
  std::set<kv::LeaseId> leases = replayed.live_leases;
  for (const auto& [key, version] : live_) {
    if (version.lease) leases.insert(version.lease);
  }
  for (const kv::LeaseId id : leases) {
    const auto archived = replayed.leases.find(kv::LeaseKey(id));
    std::optional<kv::StoredLease> lease;
    if (archived != replayed.leases.end()) lease = kv::ParseLease(archived->second);
    batch_.Put(kv::LeaseKey(id),
               kv::EncodeLease({id, lease ? lease->ttl_seconds : kUnknownTtlSeconds}));
  }
  for (const auto& [key, value] : replayed.auth) batch_.Put(key, value);
  if (revision > 1) {
    batch_.Put(kv::ScheduledCompactionKey(), kv::EncodeNumber(revision));
    batch_.Put(kv::FinishedCompactionKey(), kv::EncodeNumber(revision));
  }
  batch_.Put(kv::ServerKey(replica::kTimelineMeta), EncodeTimeline(replayed.origin.timeline));
  batch_.Put(kv::FormatKey(), kv::EncodeNumber(kv::kRecordFormatVersion));
  batch_.sequence = kv::Sequence(1);
  batch_.Put(kv::StateKey(),
             kv::EncodeState({.sequence = batch_.sequence, .revision = revision, .term = 1}));
  PINTLE_RETURN_IF_ERROR(Write());
  return backend_.Flush();
}

}  // namespace pintle::server::archive
