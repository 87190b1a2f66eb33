// SegmentStore: kv::Backend as a sequence of immutable segments and a manifest that names them
// (docs/decisions/0004-segments.md, docs/formats/segments.md).
//
// Applied batches stay in memory until they fill a segment, or until Flush. Nothing on disk is
// deleted by key: a compaction marks records as dead, a segment without live records is unlinked,
// and RewriteNext copies the live records of the others.
//
// Threads: as kv/backend.h, rewritable.h and repairable.h say; it has none of its own. The caller
// keeps other processes out of the directory.
//
// Errors:
//   DATA_LOSS           of Open: the manifest is corrupt or missing; the directory is left as it
//   is.
//                       Of a read: records are unreadable (kv/record/gap.h)
//   RESOURCE_EXHAUSTED  the disk is full. Nothing is lost, and Flush may be called again
//   any other           the disk has failed; nothing more is written
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "kv/backend.h"
#include "server/storage/file_system.h"
#include "server/storage/store/manifest.h"
#include "server/storage/store/repairable.h"
#include "server/storage/store/rewritable.h"
#include "server/storage/store/segment_files.h"
#include "server/storage/store/store_contents.h"
#include "server/storage/store/store_invariants.h"

namespace pintle::server::storage {

class SegmentWriter;

struct SegmentStoreOptions {
  std::string directory;
  // Outlives the store; nullptr: this machine's.
  FileSystem* files = nullptr;
  // Of records, uncompressed. This much is buffered in memory, and replayed after a crash.
  size_t segment_bytes = size_t{4} << 20;
  int max_open_files = 1000;
  uint64_t min_manifest_growth_bytes = uint64_t{1} << 20;
  // Off: what a crash leaves behind (tests).
  bool flush_on_close = true;
  bool removes_unlisted = true;  // unlisted_segments.h
};

class SegmentStore final : public kv::Backend, public Rewritable, public Repairable {
 public:
  // Creates the store if the directory is empty or absent.
  static absl::StatusOr<std::unique_ptr<SegmentStore>> Open(const SegmentStoreOptions& options);
  ~SegmentStore() override;

  absl::Status Apply(const kv::BackendBatch& batch) override;
  absl::Status Flush() override;
  kv::Sequence durable_sequence() const override;

  absl::StatusOr<std::string> Get(std::string_view key) const override;
  absl::Status GetRecords(std::span<kv::RecordSlot> slots) const override;
  void Prefetch(std::string_view key) const override;
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override;
  std::unique_ptr<const kv::BackendReader> NewSnapshot() const override;

  SpaceUsage usage() const override;
  absl::StatusOr<bool> RewriteNext(RewritePass& pass) override;
  void RemoveRetired() override;
  Repairable* repairable() override { return this; }

  bool TakeNoticed() override { return segment_files_.TakeNoticed(); }
  std::vector<uint64_t> SuspectSegments() const override;
  absl::StatusOr<DamagedSegment> Examine(uint64_t number, bool reread) override;
  absl::StatusOr<uint64_t> ScrubSegment(kv::Revision& from) override;
  uint64_t AddCopies(uint64_t number, std::vector<RecordBuffer::Record> copies) override;
  absl::StatusOr<bool> RewriteDamaged(uint64_t number) override;
  absl::Status ScrubManifest() override;

 private:
  // Those with the most garbage come first, so further ones would not fit either.
  static constexpr size_t kMaxFailedRewrites = 8;
  // With less free space, in full segments, nothing is rewritten that a frozen reader holds.
  static constexpr uint64_t kAmpleFreeSegments = 32;

  struct Retired {
    uint64_t number = 0;
    uint64_t file_bytes = 0;
    uint64_t copied_bytes = 0;  // of records that a rewrite has put into another segment
    std::weak_ptr<const SegmentFile> pin;
  };

  explicit SegmentStore(const SegmentStoreOptions& options);
  absl::Status Load();
  absl::Status Create();
  absl::Status CheckFiles(const Segments& segments);

  // A copy of the contents that suffices to read the keys before `last`.
  StoreContents Contents(std::string_view last) const;
  std::shared_ptr<const Segments> segments() const;
  absl::Status Add(const kv::BackendBatch::Op& op) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void MarkDead(const std::deque<kv::DeadRecord>& list, StoreContents& contents);

  absl::Status FlushNow();
  bool MayHaveSpace() const;
  absl::StatusOr<std::vector<SegmentInfo>> WriteBuffer(const RecordBuffer& buffer);
  std::span<const Segment> Plan(const Segments& segments, RewritePass& pass) const;
  bool MayCopyFrozenSegments() const;
  absl::Status PrepareRewrite();
  absl::Status Rewrite(const StoreContents& contents, std::span<const Segment> inputs);
  absl::Status AfterRewrite(const absl::Status& status);
  absl::StatusOr<std::unique_ptr<SegmentWriter>> NewSegment();
  absl::Status Commit(const ManifestEdit& edit, const Committed& next, const Segments& previous,
                      uint64_t flushed_bytes);
  void Unlink(uint64_t number);
  absl::Status AfterWriting(absl::Status status);
  void RemoveUnlisted(bool were_ahead);

  const SegmentStoreOptions options_;
  const std::unique_ptr<FileSystem> own_files_;
  FileSystem& files_;
  const SegmentFiles segment_files_;

  // Of the thread that writes.
  Manifest manifest_;
  StoreInvariants invariants_;
  uint64_t next_number_ = 1;
  kv::Revision newest_record_;
  kv::Sequence applied_;
  // Since the last flush: the work that the next one saves or does, and the newly dead records.
  uint64_t unflushed_bytes_ = 0;
  std::map<uint64_t, std::shared_ptr<const DeadSet>> unflushed_dead_;
  uint64_t unflushed_batches_ = 0;
  uint64_t mean_batch_bytes_ = 0;              // of the last flush
  std::vector<uint64_t> uncommitted_;          // segment files that no commit names
  std::map<uint64_t, kv::Revision> unlisted_;  // files found at startup, and their last records
  std::vector<Retired> retired_;
  absl::Status no_space_;  // why the last flush failed
  absl::Status failure_;

  mutable base::Mutex mutex_;  // never held across I/O
  StoreContents contents_ ABSL_GUARDED_BY(mutex_);
  kv::Sequence durable_ ABSL_GUARDED_BY(mutex_);
  SpaceUsage usage_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::storage
