// Segment: an immutable table of records, and which of them are dead.
//
// A store's segments cover disjoint ranges of revisions and are kept in ascending order. Whoever
// holds a Segment pins its file: the store unlinks it only after the last holder is gone.
// Any thread may read one.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/mutex.h"
#include "kv/types.h"
#include "server/storage/store/dead_set.h"
#include "server/storage/store/segment_damage.h"

namespace pintle::server::storage {

struct SegmentInfo {
  uint64_t number = 0;  // its file's name
  uint64_t file_bytes = 0;
  uint64_t footer_hash = 0;  // LevelDB's footer has no checksum of its own
  uint64_t records = 0;
  uint64_t record_bytes = 0;  // of keys and values, uncompressed
  kv::Revision first;
  kv::Revision last;
};

struct SegmentFile : SegmentInfo {
  explicit SegmentFile(const SegmentInfo& info) : SegmentInfo(info) {}

  // Frozen readers that hold it.
  mutable std::atomic<uint32_t> frozen_readers = 0;
  // What the store would free now if nobody held it: all of it once it has left the store, or its
  // garbage while its rewrite is put off.
  mutable std::atomic<uint64_t> unneeded_bytes = 0;
  // A read has failed, and no damage check has found the file intact since.
  mutable std::atomic<bool> suspect = false;

  // As of the last damage check; null: none is known.
  std::shared_ptr<const SegmentDamage> damage() const {
    if (!suspect) return nullptr;
    const base::MutexLock lock(mutex_);
    return damage_;
  }
  template <typename Update>
  void UpdateDamage(const Update& update) const {
    const base::MutexLock lock(mutex_);
    update(damage_);
  }

 private:
  mutable base::Mutex mutex_;
  mutable std::shared_ptr<const SegmentDamage> damage_ ABSL_GUARDED_BY(mutex_);
};

struct Segment {
  explicit Segment(const SegmentInfo& info) : file(std::make_shared<SegmentFile>(info)) {}

  uint64_t garbage_bytes() const { return dead->record_bytes(); }
  uint64_t live_bytes() const { return file->record_bytes - garbage_bytes(); }
  uint64_t live_records() const { return file->records - std::min(file->records, dead->count()); }
  // Live records are unreadable and have no copy.
  bool lacks_records() const {
    const std::shared_ptr<const SegmentDamage> damage = file->damage();
    return damage != nullptr && damage->Missing(*dead) > 0;
  }
  double garbage_share() const {
    return static_cast<double>(garbage_bytes()) / static_cast<double>(file->record_bytes);
  }
  // Both numbers must agree, so that one miscount cannot remove a live record.
  bool all_dead() const { return dead->count() == file->records && live_bytes() == 0; }

  std::shared_ptr<const SegmentFile> file;
  std::shared_ptr<const DeadSet> dead = std::make_shared<DeadSet>();
};

using Segments = std::vector<Segment>;

}  // namespace pintle::server::storage
