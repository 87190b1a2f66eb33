// Rewritable: a backend in whose files deleted values remain until the files are rewritten.
//
// A pass works from the highest key down, so that it ends however fast records are appended. Each
// step rewrites a few megabytes, and so needs little time and little free space.
//
// Threads: as kv::Backend::Apply, and never concurrently with it. Errors: those of Apply.
#pragma once

#include <cstdint>

#include "absl/numeric/int128.h"
#include "absl/status/status.h"

namespace pintle::server::storage {

// The position of a pass. It remains valid when the backend is reopened.
struct RewriteCursor {
  // The first 16 bytes of a key, big-endian. No key begins with 0xff.
  absl::uint128 next = absl::MakeUint128(uint64_t{0xff} << 56, 0);
  bool done = false;
};

class Rewritable {
 public:
  virtual ~Rewritable() = default;

  // Rewrites the next range of keys; values that an open snapshot can read are kept. The cursor
  // also moves past a range whose rewrite fails: the following ones may free the space it needs.
  virtual absl::Status RewriteNext(RewriteCursor& cursor) = 0;
  virtual uint64_t table_bytes() const = 0;

  // LevelDB appends to its MANIFEST for as long as it is open, and only an opening rewrites it.
  virtual bool needs_reopening() const = 0;
  // Stops writing and unlocks the directory, as a failure does. Reads continue.
  virtual void Retire() = 0;
};

}  // namespace pintle::server::storage
