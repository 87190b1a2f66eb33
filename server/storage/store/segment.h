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

  // Frozen readers that hold it.
  mutable std::atomic<uint32_t> frozen_readers = 0;
  // What the store would free now if nobody held it: all of it once it has left the store, or its
  // garbage while its rewrite is put off.
  mutable std::atomic<uint64_t> unneeded_bytes = 0;
};

struct Segment {
  explicit Segment(const SegmentInfo& info) : file(std::make_shared<SegmentFile>(info)) {}

  uint64_t garbage_bytes() const { return dead->record_bytes(); }
  uint64_t live_bytes() const { return file->record_bytes - garbage_bytes(); }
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
