#include "kv/record/record.h"

#include <algorithm>
#include <cstring>

#include "absl/strings/escaping.h"
#include "base/byte_codec.h"

namespace pintle::kv {
namespace {

constexpr char kRecordPrefix = 'k';
constexpr char kLeasePrefix = 'l';
constexpr char kMetaPrefix = 'm';
constexpr char kServerPrefix = 's';
constexpr char kTombstoneMark = 't';

// leasepb.Lease
constexpr uint32_t kLeaseId = 1;
constexpr uint32_t kLeaseTtl = 2;
constexpr uint32_t kLeaseRemainingTtl = 3;

// Ids are signed; in this order negative ones come first.
uint64_t OrderedId(LeaseId id) { return static_cast<uint64_t>(id.value()) ^ (uint64_t{1} << 63); }

}  // namespace

InlineRecordKey::InlineRecordKey(Revision revision, bool tombstone)
    : size_(RecordKeyBytes(tombstone)) {
  const uint64_t numbers[] = {__builtin_bswap64(static_cast<uint64_t>(revision.main)),
                              __builtin_bswap64(static_cast<uint64_t>(revision.sub))};
  bytes_.front() = kRecordPrefix;
  std::memcpy(bytes_.data() + 1, numbers, sizeof(numbers));
  bytes_.back() = kTombstoneMark;
}

InlineRecordKey InlineRecordKey::OfEtcd(Revision revision, bool tombstone) {
  InlineRecordKey key(revision, tombstone);
  std::memmove(key.bytes_.data(), key.bytes_.data() + 1, sizeof(uint64_t));
  key.bytes_[sizeof(uint64_t)] = '_';
  return key;
}

std::string RecordKey(Revision revision, bool tombstone) {
  return std::string(InlineRecordKey(revision, tombstone).view());
}

std::string FirstRecordKey(int64_t main) { return RecordKey({main, 0}, false); }

std::optional<RecordId> ParseRecordKey(std::string_view key) {
  if (key.size() < 17 || key.size() > 18 || key[0] != kRecordPrefix) return std::nullopt;
  if (key.size() == 18 && key[17] != kTombstoneMark) return std::nullopt;
  uint64_t numbers[2];
  std::memcpy(numbers, key.data() + 1, sizeof(numbers));
  return RecordId{{static_cast<int64_t>(__builtin_bswap64(numbers[0])),
                   static_cast<int64_t>(__builtin_bswap64(numbers[1]))},
                  key.size() == 18};
}

std::vector<DeadRecord> SortedDeadRecords(const std::deque<DeadRecord>& dead) {
  std::vector<DeadRecord> sorted(dead.begin(), dead.end());
  std::ranges::sort(sorted, {}, [](const DeadRecord& record) { return record.revision(); });
  return sorted;
}

std::string LeaseKey(LeaseId id) {
  std::string key(1, kLeasePrefix);
  base::AppendBigEndian64(key, OrderedId(id));
  return key;
}

std::string FirstLeaseKey() { return std::string(1, kLeasePrefix); }
std::string EndOfLeaseKeys() { return std::string(1, kLeasePrefix + 1); }

std::string EncodeLease(const StoredLease& lease) {
  std::string out;
  base::AppendVarintField(out, kLeaseId, static_cast<uint64_t>(lease.id.value()));
  base::AppendVarintField(out, kLeaseTtl, static_cast<uint64_t>(lease.ttl_seconds));
  base::AppendVarintField(out, kLeaseRemainingTtl,
                          static_cast<uint64_t>(lease.remaining_ttl_seconds));
  return out;
}

int64_t LeaseBytes(const StoredLease& lease) {
  return static_cast<int64_t>(LeaseKey(lease.id).size() + EncodeLease(lease).size());
}

std::optional<StoredLease> ParseLease(std::string_view value) {
  StoredLease lease;
  base::ByteReader reader(value);
  base::WireField field;
  while (base::NextField(reader, field)) {
    if (field.wire_type != 0) return std::nullopt;
    const auto number = static_cast<int64_t>(field.integer);
    if (field.number == kLeaseId) lease.id = LeaseId(number);
    if (field.number == kLeaseTtl) lease.ttl_seconds = number;
    if (field.number == kLeaseRemainingTtl) lease.remaining_ttl_seconds = number;
  }
  if (!reader.ok() || !lease.id) return std::nullopt;
  return lease;
}

std::string FormatKey() { return std::string(1, kMetaPrefix).append("format"); }
std::string StateKey() { return std::string(1, kMetaPrefix).append("state"); }
std::string ScheduledCompactionKey() {
  return std::string(1, kMetaPrefix).append("compact-scheduled");
}
std::string FinishedCompactionKey() {
  return std::string(1, kMetaPrefix).append("compact-finished");
}

std::string ServerKey(std::string_view name) {
  std::string key(1, kServerPrefix);
  key.append(name);
  return key;
}
std::string EndOfServerKeys() { return std::string(1, kServerPrefix + 1); }

std::string EncodeState(const StoredState& state) {
  std::string out;
  out.reserve(4 * sizeof(uint64_t));
  base::AppendFixed64(out, state.sequence.value());
  base::AppendFixed64(out, static_cast<uint64_t>(state.revision));
  base::AppendFixed64(out, state.term);
  base::AppendFixed64(out, state.hash);
  return out;
}

std::optional<StoredState> ParseState(std::string_view value) {
  base::ByteReader reader(value);
  uint64_t sequence = 0;
  uint64_t revision = 0;
  reader.TakeFixed64(sequence);
  reader.TakeFixed64(revision);
  StoredState state{Sequence(sequence), static_cast<int64_t>(revision)};
  if (reader.ok() && reader.empty()) return state;  // format 1
  reader.TakeFixed64(state.term);
  reader.TakeFixed64(state.hash);
  if (!reader.ok() || !reader.empty()) return std::nullopt;
  return state;
}

std::string EncodeNumber(int64_t number) {
  std::string out;
  base::AppendFixed64(out, static_cast<uint64_t>(number));
  return out;
}

std::optional<int64_t> ParseNumber(std::string_view value) {
  base::ByteReader reader(value);
  uint64_t number = 0;
  if (!reader.TakeFixed64(number) || !reader.empty()) return std::nullopt;
  return static_cast<int64_t>(number);
}

absl::Status KeyNotFound(std::string_view key) {
  return absl::NotFoundError("key not found: " + Printable(key));
}

std::string Printable(std::string_view key) { return absl::CHexEscape({key.data(), key.size()}); }

}  // namespace pintle::kv
