// Byte layout of what the store keeps in its backend. docs/formats/kv-records.md is the
// specification; a golden test holds both to it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "kv/backend.h"
#include "kv/types.h"

namespace pintle::kv {

inline constexpr uint64_t kRecordFormatVersion = 2;
// Without term and hash chain in StoredState; read, and made newer when it is opened.
inline constexpr uint64_t kRecordFormatVersion1 = 1;

// Records: 'k' + big-endian main + big-endian sub, and 't' behind it for a tombstone.
std::string RecordKey(Revision revision, bool tombstone);
constexpr size_t RecordKeyBytes(bool tombstone) { return tombstone ? 18 : 17; }
// The same without an allocation.
class InlineRecordKey {
 public:
  InlineRecordKey(Revision revision, bool tombstone);
  // As etcd stores it: big-endian main, '_', big-endian sub, and 't' for a tombstone.
  static InlineRecordKey OfEtcd(Revision revision, bool tombstone);
  std::string_view view() const { return {bytes_.data(), size_}; }

 private:
  std::array<char, RecordKeyBytes(true)> bytes_{};
  size_t size_;
};
// The first key that a record of `main` or a later one can have.
std::string FirstRecordKey(int64_t main);
struct RecordId {
  Revision revision;
  bool tombstone = false;
};
std::optional<RecordId> ParseRecordKey(std::string_view key);
// By revision.
std::vector<DeadRecord> SortedDeadRecords(const std::deque<DeadRecord>& dead);
// Every key from here on belongs to the state, and every key before it to a record.
inline constexpr std::string_view kFirstStateKey = "l";

// Leases: 'l' + big-endian id; ttl and remaining ttl as leasepb.Lease writes them.
struct StoredLease {
  LeaseId id;
  int64_t ttl_seconds = 0;
  int64_t remaining_ttl_seconds = 0;  // 0: never checkpointed
};
std::string LeaseKey(LeaseId id);
std::string FirstLeaseKey();
std::string EndOfLeaseKeys();
std::string EncodeLease(const StoredLease& lease);
std::optional<StoredLease> ParseLease(std::string_view value);
int64_t LeaseBytes(const StoredLease& lease);  // of its record, with its key

// Meta: 'm' + name.
std::string FormatKey();               // fixed64: kRecordFormatVersion
std::string StateKey();                // StoredState
std::string ScheduledCompactionKey();  // fixed64 revision: readers were refused below it before any
                                       // deletion began
std::string FinishedCompactionKey();   // fixed64 revision: everything below it is gone

// The server's own state: 's' + name; opaque.
std::string ServerKey(std::string_view name);
std::string EndOfServerKeys();

// Where the store stands: part of every batch.
struct StoredState {
  Sequence sequence;
  int64_t revision = 1;
  uint64_t term = 0;  // of the entry at `sequence`
  uint64_t hash = 0;  // kv/hash/hash_chain.h
};
std::string EncodeState(const StoredState& state);
std::optional<StoredState> ParseState(std::string_view value);
std::string EncodeNumber(int64_t number);
std::optional<int64_t> ParseNumber(std::string_view value);

// What a backend returns for a key that it does not have.
absl::Status KeyNotFound(std::string_view key);

// For messages about damage: the key in printable form.
std::string Printable(std::string_view key);

}  // namespace pintle::kv
