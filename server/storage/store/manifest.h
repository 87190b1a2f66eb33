// Manifest: the file that says what a store consists of. One commit names the segments, their dead
// records, the state and the Raft position, and takes effect whole or not at all.
//
// It starts with a checkpoint, to which commits are appended as edits, and is replaced by a new
// checkpoint when it has doubled. Its header holds the length that is known to be durable, which
// tells a torn last commit from a corrupt one. Layout: docs/formats/segments.md.
//
// Thread: one at a time. Errors: DATA_LOSS; FAILED_PRECONDITION for an unknown format; those of the
// disk. A failed sync stops the process (fatal.h), unless the disk is full.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/storage/file_system.h"
#include "server/storage/store/manifest_format.h"

namespace pintle::server::storage {

class Manifest {
 public:
  static constexpr char kFileName[] = "manifest";

  // It may always grow by `min_growth_bytes` before it is replaced.
  Manifest(FileSystem& files, std::string directory, uint64_t min_growth_bytes);

  // What it returns is durable. NOT_FOUND: there is no manifest.
  absl::StatusOr<Committed> Load();
  // `next` is the previous commit with `edit`. Durable when it returns, and so are the names of the
  // added segments.
  absl::Status Commit(const ManifestEdit& edit, const Committed& next);

  // Reads the file from the disk again. After an error, the next commit replaces it.
  absl::Status Verify();

  // A commit that failed may be found after a crash, so its segments must stay until the next.
  bool in_doubt() const { return in_doubt_; }
  uint64_t bytes() const { return bytes_; }

 private:
  absl::Status Append(const std::string& edit);
  absl::Status Replace(const std::string& checkpoint);

  FileSystem& files_;
  const std::string directory_;
  const std::string path_;
  const uint64_t min_growth_bytes_;
  uint64_t bytes_ = 0;
  uint64_t max_bytes_ = 0;  // 0 until this process has written a checkpoint
  uint64_t checksum_ = 0;   // of the last commit
  bool in_doubt_ = false;
};

}  // namespace pintle::server::storage
