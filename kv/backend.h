// Backend: ordered bytes on a disk, the only thing the store asks of storage.
//
// Records (record/record.h) are added in the order of their keys, never changed, and removed only
// by a compaction's list of dead records. All other keys are the state, which is small and may be
// overwritten and deleted.
//
// server/storage/store/segment_store.h implements it, and record/memory_backend.h for tests.
// Threads: Apply() from one thread at a time; reads and NewSnapshot from any thread. Durability:
// none is promised by Apply. After a crash the backend holds the effect of a prefix of the applied
// batches, each whole or not at all; the write-ahead log has the rest.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/types.h"

namespace pintle::kv {

// A record that a compaction has removed from the key index.
struct DeadRecord {
  int64_t main = 0;
  uint32_t sub = 0;
  uint32_t tombstone : 1 = 0;
  uint32_t bytes : 31 = 0;  // of its key and value

  Revision revision() const { return {main, sub}; }
};

// Holds a record's key without an allocation.
class BackendKey {
 public:
  // NOLINTBEGIN(*-explicit-*)
  BackendKey(std::string_view key) : bytes_(key.size()) {
    key.copy(bytes_.data(), key.size());  // the range constructor copies byte by byte
  }
  BackendKey(const std::string& key) : BackendKey(std::string_view(key)) {}
  operator std::string_view() const { return {bytes_.data(), bytes_.size()}; }
  // NOLINTEND(*-explicit-*)
  size_t size() const { return bytes_.size(); }

 private:
  absl::InlinedVector<char, 24> bytes_;
};

struct BackendBatch {
  struct Op {
    Op(std::string_view op_key, base::SharedBytes op_value)
        : key(op_key), value(std::move(op_value)) {}

    BackendKey key;
    base::SharedBytes value;  // null: delete; never of a record
  };
  std::vector<Op> ops;
  std::shared_ptr<const std::deque<DeadRecord>> dead;  // of earlier batches, in any order; or null
  Sequence sequence;  // the newest applied position that this batch leads to; 0: it does not move

  void Put(std::string_view key, std::string_view value) {
    PutShared(key, base::SharedBytes(value));
  }
  void PutShared(std::string_view key, base::SharedBytes value) {
    ops.emplace_back(key, std::move(value));
  }
  void Delete(std::string_view key) { PutShared(key, nullptr); }
};

// A record that is to be read.
struct RecordSlot {
  Revision revision;
  base::SharedBytes value{};  // null: not found yet
  bool tombstone = false;

  void Fill(std::string_view record_key, base::SharedBytes record);
};

// What can be read: a backend as it is, or one frozen at a moment.
class BackendReader {
 public:
  virtual ~BackendReader() = default;

  // NOT_FOUND when absent; DATA_LOSS when the stored bytes do not pass their checksum.
  virtual absl::StatusOr<std::string> Get(std::string_view key) const = 0;

  // Fills the slots that lack a value, and leaves those of absent records. Their revisions ascend.
  // It may hold up Apply for a moment per slot. Errors: as Get, after an unknown part is filled.
  virtual absl::Status GetRecords(std::span<RecordSlot> slots) const;

  // Starts the disk read that Get(key) would wait for, so that several overlap. A hint.
  virtual void Prefetch(std::string_view /*key*/) const {}

  // Calls `visit` for keys in [first, last) in order until it returns false. `visit` must not
  // change the bytes of the bounds. DATA_LOSS when something on the way was damaged.
  virtual absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view key, std::string_view value)>& visit) const = 0;

  // Of a frozen reader: the bytes on disk that the backend would free now if it were not for
  // this reader. Any thread.
  virtual uint64_t pinned_bytes() const { return 0; }
};

class Backend : public BackendReader {
 public:
  // RESOURCE_EXHAUSTED: the batch is applied, but only in memory until a Flush finds space. After
  // any other error an unknown part is applied, and the caller must stop the process.
  // Get and Scan may still find the batch's dead records for a while; a later snapshot does not.
  [[nodiscard]] virtual absl::Status Apply(const BackendBatch& batch) = 0;
  // The same, of a batch that the caller needs no more.
  [[nodiscard]] virtual absl::Status TakeBatch(BackendBatch&& batch) { return Apply(batch); }

  // The newest position applied in this run that a crash cannot lose; 0 until there is one. (What
  // was found when the backend was opened is durable by itself.) Any thread.
  virtual Sequence durable_sequence() const = 0;

  // Makes everything applied so far durable; waits for the disk. Apply thread.
  [[nodiscard]] virtual absl::Status Flush() = 0;

  // Everything as it is now, whatever is applied later. Cheap to take; what is deleted meanwhile
  // takes room until it is dropped. Any thread; read from any one thread at a time; the backend
  // outlives it.
  virtual std::unique_ptr<const BackendReader> NewSnapshot() const = 0;
};

}  // namespace pintle::kv
