// WriteBehind: a backend that is written later, so that apply waits for no disk.
//
// Apply only takes the batch; WriteNext gives one after the other, in order, to the backend inside.
// Readers look in the queue before the backend, so that every batch is seen from the moment it was
// applied, and what is frozen is exactly what was applied. A batch stays in memory until a crash
// cannot take it from the backend any more: one that has found no room is opened again, at its last
// flush, and is given what it lacks. So nothing that was seen ever goes back.
//
// Destroying it drops what waits: the write-ahead log has it.
//
// Threads: Apply from the apply thread; WriteNext and Flush from any, one at a time; the rest from
// any. Bounds: the owner applies no more while waiting_bytes() are kMostWaitingBytes, and adds
// nothing that can wait, like deletions, while they are kManyWaitingBytes; of what is
// written and not durable yet at most kMostKeptBytes are kept, then a flush is asked for.
//
// Errors, of WriteNext and Flush: the backend's own. After RESOURCE_EXHAUSTED the next call opens
// it again; after any other nothing more is written, and Apply says the same.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/backend.h"
#include "kv/types.h"
#include "server/storage/store/rewritable.h"

namespace pintle::server::storage {

class WriteBehind final : public kv::Backend {
 public:
  static constexpr size_t kMostWaitingBytes = size_t{64} << 20;
  static constexpr size_t kManyWaitingBytes = size_t{4} << 20;
  static constexpr size_t kMostKeptBytes = size_t{16} << 20;

  // A backend as it was opened, and the position that its content leads to.
  struct Opened {
    std::unique_ptr<kv::Backend> backend;
    kv::Sequence sequence;
  };
  struct Doors {
    // The same files again. RESOURCE_EXHAUSTED: there is still no room.
    std::function<absl::StatusOr<Opened>()> reopen;
    // So much waits now. Apply thread.
    std::function<void(size_t bytes)> waits = [](size_t) {};
  };
  WriteBehind(Opened opened, Doors doors);

  // Writes what has waited longest. False: nothing waits.
  absl::StatusOr<bool> WriteNext();
  size_t waiting_bytes() const;

  absl::Status Apply(const kv::BackendBatch& batch) override {
    return TakeBatch(kv::BackendBatch(batch));
  }
  absl::Status TakeBatch(kv::BackendBatch&& batch) override;
  absl::StatusOr<std::string> Get(std::string_view key) const override;
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override;
  kv::Sequence durable_sequence() const override;
  absl::Status Flush() override;
  std::unique_ptr<const kv::BackendReader> NewSnapshot() const override;

  // Those of the backend inside, if it is Rewritable. Threads and errors: as WriteNext.
  absl::Status RewriteNext(RewriteCursor& cursor);
  uint64_t table_bytes() const;
  // Reopens a backend that asks for it, unless a snapshot or a reader is using its files.
  absl::Status ReopenIfNeeded();
  // Expires when all snapshots taken since the previous call are closed.
  std::weak_ptr<const void> TrackOpenSnapshots();

 private:
  using BatchPtr = std::shared_ptr<const kv::BackendBatch>;
  struct Item {
    BatchPtr batch;
    size_t bytes = 0;
  };
  // The backend and, oldest first, what it may not have yet: together, all that was applied.
  struct Moment {
    std::shared_ptr<kv::Backend> backend;
    std::vector<BatchPtr> waiting;
    std::shared_ptr<const void> snapshot_token;
  };
  class Frozen;

  Moment Now() const;
  Moment NowLocked() const;
  void IndexWaiting() const;
  bool IsCurrent(const kv::Backend& backend) const;
  absl::Status WriteOne(const kv::BackendBatch& batch);
  absl::Status Reopen();  // under reopening_
  absl::Status AfterFlush(const absl::Status& status);
  void MarkWritten();
  void DropDurable(kv::Sequence durable);
  absl::Status KeepFew();
  std::vector<Item> TakeFront(size_t count);

  const Doors doors_;
  std::mutex writing_;        // held by WriteNext and Flush; before the next two
  bool out_of_room_ = false;  // the backend has failed for want of it
  // While the backend is opened again: the files of the one before may be gone already, which
  // whoever reads there must not take for damage. Before the next.
  mutable std::mutex reopening_;

  mutable std::mutex mutex_;  // guards what follows; held for a few words
  std::shared_ptr<kv::Backend> backend_;
  std::deque<Item> items_;  // oldest first: those that are written, then those that wait
  size_t written_ = 0;      // so many of them are
  // The newest of each key in the items from written_ to indexed_. Get brings it up to date, since
  // most batches are written before anybody misses the value cache.
  mutable absl::flat_hash_map<std::string_view, const kv::BackendBatch::Op*> newest_;
  mutable size_t indexed_ = 0;
  size_t waiting_bytes_ = 0;
  size_t kept_bytes_ = 0;
  kv::Sequence durable_;
  absl::Status failure_;
  std::shared_ptr<const void> snapshot_token_ = std::make_shared<char>();
};

}  // namespace pintle::server::storage
