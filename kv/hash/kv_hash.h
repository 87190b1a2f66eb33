// KvHash: etcd's HashKV, one number over the revisions that can be read.
//
//     CRC-32C over "key", then for each revision up to `revision`, in order: its key as etcd stores
//     it (big-endian main, '_', big-endian sub, 't' behind it for a tombstone), and the pair
//
// Of revisions up to `compact_revision` only those count that a compaction at `revision` would
// keep: the newest one of each key, unless it is a tombstone. When it would keep nothing at all,
// those count that the compaction at `compact_revision` kept. So the number does not depend on how
// far the physical side of a compaction has come, and a KvHash that was begun before a compaction
// gives what etcd remembers of it. After the compaction, the digests of the deleted records stand
// in for them (dead_records.h).
//
// Made by ReadView::StartKvHash. Owner and thread: one at a time. No Step reads much more than it
// is told. Errors: the backend's (DATA_LOSS: damaged, or read as such).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "kv/backend.h"
#include "kv/index/key_index.h"
#include "kv/read_view.h"
#include "kv/types.h"

namespace pintle::kv {

// What one record adds to the hash.
struct RecordDigest {
  int64_t main = 0;
  uint32_t sub = 0;
  uint32_t crc = 0;
  uint32_t bytes = 0;
  bool counts_in_own_compaction = true;  // in the hash of the compaction that deletes it

  Revision revision() const { return {main, sub}; }
};
RecordDigest DigestOfRecord(Revision revision, bool tombstone, std::string_view key,
                            std::string_view record);

class KvHash {
 public:
  using Span = KvHashSpan;
  struct Parts {
    std::shared_ptr<const BackendReader> content;  // frozen, with everything that `keys` knows
    std::shared_ptr<const ReadView> view;          // keeps `keys` alive
    KeyTree::Root keys;
  };
  KvHash(Parts parts, Span span);

  // Before the first step, for a span that ends at or before the compaction at `compacted`: the
  // records that count although the compactions up to that one delete them, in any order.
  void AddDeleted(int64_t compacted, std::vector<RecordDigest> deleted);

  // Before the first step, instead: the revisions, ascending, of the empty records that etcd's
  // restores leave with --bump-revision. To etcd they are the versions of a key without a name.
  void AddEmptyRecords(const std::vector<int64_t>& revisions);

  absl::Status Step(size_t max_bytes);
  bool done() const { return done_; }
  // Once it is done.
  uint32_t hash() const { return hash_; }
  const Span& span() const { return span_; }
  const Parts& parts() const { return parts_; }

 private:
  bool Counts(Revision revision, std::string_view key) const;
  void Add(const RecordDigest& digest);
  // True if `revision` itself is among them.
  bool AddDeletedUpTo(Revision revision);
  absl::Status Take(std::string_view record_key, std::string_view record);

  const Parts parts_;
  const Span span_;
  int64_t kept_at_ = 0;  // an old record counts if it is live at this revision; 0: not known yet
  std::vector<RecordDigest> deleted_;  // the newest first
  std::string from_;                   // the first record that has not been read
  uint32_t hash_;
  bool done_ = false;
};

bool HasLiveKey(KeyTree::Root keys, int64_t revision);

}  // namespace pintle::kv
