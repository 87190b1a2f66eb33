// RecordReader: from a revision to the pair written there.
//
// StoredRecords reads what the backend has, through the cache, from any thread. PendingRecords adds
// what the running batch has made and the backend does not have yet: for the apply thread.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/backend.h"
#include "kv/record/value_cache.h"
#include "kv/types.h"

namespace pintle::kv {

class RecordReader {
 public:
  virtual ~RecordReader() = default;

  // NOT_FOUND when there is no record (compacted away, or never written); DATA_LOSS when it is
  // damaged.
  absl::StatusOr<EncodedKeyValue> Get(Revision revision) const;

  // One pair per revision, in the order asked. What is not in memory is read in revision order,
  // which is the order on the disk. Fails whole with the first error.
  absl::StatusOr<std::vector<EncodedKeyValue>> GetAll(std::span<const Revision> revisions) const;

 protected:
  virtual EncodedKeyValue InMemory(Revision revision) const = 0;
  // InMemory for each.
  virtual void AllInMemory(std::span<const Revision> revisions,
                           std::span<EncodedKeyValue> pairs) const {
    for (size_t i = 0; i < revisions.size(); ++i) pairs[i] = InMemory(revisions[i]);
  }
  // Fills all slots, which ascend and are not in memory. Errors: as Get.
  virtual absl::Status Load(std::span<RecordSlot> slots) const = 0;
};

class StoredRecords : public RecordReader {
 public:
  StoredRecords(const BackendReader& backend, ValueCache& cache)
      : backend_(backend), cache_(cache) {}

  EncodedKeyValue InMemory(Revision revision) const override { return cache_.Get(revision); }
  void AllInMemory(std::span<const Revision> revisions,
                   std::span<EncodedKeyValue> pairs) const override {
    cache_.GetAll(revisions, pairs);
  }
  absl::Status Load(std::span<RecordSlot> slots) const override;
  void Prefetch(Revision revision) const;

 private:
  const BackendReader& backend_;
  ValueCache& cache_;
};

class PendingRecords : public RecordReader {
 public:
  PendingRecords(const StoredRecords& stored, ValueCache& cache) : stored_(stored), cache_(cache) {}

  // Revisions only grow within a batch.
  void Add(ValueCache::Written record) { pending_.push_back(std::move(record)); }
  // Frees one record that the last batch has evicted. The allocator gives its memory to the next
  // record of a similar size, and by then it has been prefetched.
  void ReleaseEvicted();
  // The batch is in the backend: its records go to the cache.
  void Written();
  size_t size() const { return pending_.size(); }
  bool IsUnwritten(Revision revision) const {
    return !pending_.empty() && revision >= pending_.front().revision;
  }

  // Reading it needs no disk.
  bool Holds(Revision revision) const { return InMemory(revision) != nullptr; }

  EncodedKeyValue InMemory(Revision revision) const override;
  absl::Status Load(std::span<RecordSlot> slots) const override { return stored_.Load(slots); }

 private:
  const StoredRecords& stored_;
  ValueCache& cache_;
  std::vector<ValueCache::Written> pending_;
  std::vector<EncodedKeyValue> evicted_;  // bounded by ValueCache::Put
};

}  // namespace pintle::kv
