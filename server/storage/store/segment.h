// Segment: an immutable table of records, and which of them are dead.
//
// A store's segments cover disjoint ranges of revisions and are kept in ascending order. Whoever
// holds a Segment pins its file: the store unlinks it only after the last holder is gone.
// Any thread may read one.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "kv/types.h"
#include "server/storage/store/dead_set.h"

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

  // No longer part of the store.
  mutable std::atomic<bool> retired = false;
};

struct Segment {
  explicit Segment(const SegmentInfo& info) : file(std::make_shared<SegmentFile>(info)) {}

  uint64_t garbage_bytes() const { return dead->record_bytes(); }
  uint64_t live_bytes() const { return file->record_bytes - garbage_bytes(); }
  // Both numbers must agree, so that one miscount cannot remove a live record.
  bool all_dead() const { return dead->count() == file->records && live_bytes() == 0; }

  std::shared_ptr<const SegmentFile> file;
  std::shared_ptr<const DeadSet> dead = std::make_shared<DeadSet>();
};

using Segments = std::vector<Segment>;

}  // namespace pintle::server::storage
