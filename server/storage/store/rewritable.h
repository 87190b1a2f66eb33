// Rewritable: a backend in whose files dead records remain until the files are rewritten.
//
// Threads: usage() from any; the rest as kv::Backend::Apply, and never concurrently with it.
// Errors: those of kv::Backend::Flush.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace pintle::server::storage {

struct SegmentUsage {
  // Of records, uncompressed.
  uint64_t live_bytes = 0;
  uint64_t garbage_bytes = 0;
  bool too_many_files = false;
};

struct SpaceUsage {
  SegmentUsage segments;
  // Of the records that were flushed since the backend was opened.
  uint64_t flushed_bytes = 0;
  // Of files that are no longer part of the store, but that readers pin.
  uint64_t retired_bytes = 0;
};

// A sequence of rewrites, the most rewarding first. Each takes a few megabytes.
struct RewritePass {
  // Rewrites every segment that has garbage. Otherwise the pass ends once the garbage is half of
  // the live data, and no segment is mostly garbage.
  bool thorough = false;

  // Set by a RewriteNext that returns false: segments are left until a reader has released them.
  bool waits_for_readers = false;

  // The rest belongs to the backend.
  std::optional<uint64_t> first_new_segment;  // a thorough pass must end under load too
  bool merges = true;                         // until a rewrite has failed
  std::set<uint64_t> skipped;                 // segments that did not fit, or are corrupt
  absl::Status result;                        // why one is left at the end
};

class Repairable;

class Rewritable {
 public:
  virtual ~Rewritable() = default;

  virtual SpaceUsage usage() const = 0;
  // False: the pass is over, or waits for readers.
  virtual absl::StatusOr<bool> RewriteNext(RewritePass& pass) = 0;
  // Removes the retired files that no reader pins any more.
  virtual void RemoveRetired() = 0;
  // Null: its records cannot become unreadable.
  virtual Repairable* repairable() { return nullptr; }
};

}  // namespace pintle::server::storage
