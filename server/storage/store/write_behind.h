// WriteBehind: a backend that is written later, so that apply waits for no disk.
//
// Apply only takes the batch; WriteNext gives one after the other, in order, to the backend inside.
// Readers look in the queue before the backend, so that every batch is seen from the moment it was
// applied, and what is frozen is exactly what was applied.
//
// Destroying it drops what waits: the write-ahead log has it.
//
// Threads: Apply from the apply thread; WriteNext, Flush and rewrites from any, one at a time; the
// rest from any. Bound: the owner applies no more while waiting_bytes() are kMostWaitingBytes.
//
// Errors, of WriteNext, Flush and RewriteNext: the backend's own. On a full disk the backend goes
// on taking batches into memory, so that a compaction can still shrink what has to be flushed.
// After any other error nothing more is written, and Apply says the same.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "kv/backend.h"
#include "kv/types.h"
#include "server/storage/store/repairable.h"
#include "server/storage/store/rewritable.h"

namespace pintle::server::storage {

class WriteBehind final : public kv::Backend, public Rewritable {
 public:
  static constexpr size_t kMostWaitingBytes = size_t{64} << 20;

  // `on_queued` is told on the apply thread how many bytes wait now.
  WriteBehind(std::unique_ptr<kv::Backend> backend, std::function<void(size_t bytes)> on_queued);

  // Writes what has waited longest, or else repeats a flush that found no space. False: there is
  // nothing to do.
  absl::StatusOr<bool> WriteNext();
  // In the queue, and in the backend's memory for lack of space.
  size_t waiting_bytes() const;
  bool out_of_space() const { return out_of_space_; }

  absl::Status Apply(const kv::BackendBatch& batch) override {
    return TakeBatch(kv::BackendBatch(batch));
  }
  absl::Status TakeBatch(kv::BackendBatch&& batch) override;
  absl::StatusOr<std::string> Get(std::string_view key) const override;
  absl::Status GetRecords(std::span<kv::RecordSlot> slots) const override;
  void Prefetch(std::string_view key) const override { backend_->Prefetch(key); }
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override;
  kv::Sequence durable_sequence() const override { return backend_->durable_sequence(); }
  absl::Status Flush() override;
  std::unique_ptr<const kv::BackendReader> NewSnapshot() const override;

  // Those of the backend inside, if it is Rewritable.
  SpaceUsage usage() const override;
  absl::StatusOr<bool> RewriteNext(RewritePass& pass) override;
  void RemoveRetired() override;
  // Its two functions that write must be called through those below.
  Repairable* repairable() override { return rewritable_ ? rewritable_->repairable() : nullptr; }
  absl::StatusOr<bool> RewriteDamaged(uint64_t segment);
  absl::Status ScrubManifest();

 private:
  using BatchPtr = std::shared_ptr<const kv::BackendBatch>;
  struct Item {
    BatchPtr batch;
    size_t bytes = 0;
  };

  std::vector<BatchPtr> Waiting() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void IndexWaiting() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void PopFront() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::StatusOr<bool> WriteFront() ABSL_EXCLUSIVE_LOCKS_REQUIRED(writing_);
  absl::Status NoteResult(absl::Status status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(writing_);

  const std::unique_ptr<kv::Backend> backend_;
  Rewritable* const rewritable_;  // the backend, or null
  const std::function<void(size_t bytes)> on_queued_;
  base::Mutex writing_;  // held while the backend is written; before mutex_
  std::atomic<bool> out_of_space_ = false;

  mutable base::Mutex mutex_;                       // held for a few words
  std::deque<Item> items_ ABSL_GUARDED_BY(mutex_);  // oldest first
  // The newest of each key in the first indexed_ items. A read brings it up to date, since most
  // batches are written before anybody misses the value cache.
  mutable absl::flat_hash_map<std::string_view, const kv::BackendBatch::Op*> newest_
      ABSL_GUARDED_BY(mutex_);
  mutable size_t indexed_ ABSL_GUARDED_BY(mutex_) = 0;
  size_t queued_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  size_t stuck_bytes_ ABSL_GUARDED_BY(mutex_) = 0;  // taken by the backend since space ran out
  absl::Status failure_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::storage
