// A part of the archive's spool: a directory with every record of a run of revisions, which no
// compaction removes (docs/formats/data-dir.md). It is a segment store that also has the state as
// of its last revision, and the journal of all of them.
//
// Threads: a writer belongs to one at a time, and so does each HeldStore that is returned.
// Errors: those of storage::SegmentStore, and of the store that is copied.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "server/replica/archive_feed.h"
#include "server/storage/file_system.h"

namespace pintle::server::replica {

// As of the last complete Append that is durable. NOT_FOUND: there is none. The content takes no
// memory until it is read.
absl::StatusOr<HeldStore> ReadSpoolPart(storage::FileSystem& files, const std::string& directory);
// On disk.
uint64_t BytesOfSpoolPart(storage::FileSystem& files, const std::string& directory);

class SpoolPartWriter {
 public:
  // The part's first revision follows `after`.
  static absl::StatusOr<std::unique_ptr<SpoolPartWriter>> Create(storage::FileSystem& files,
                                                                 const std::string& directory,
                                                                 int64_t after);

  // Whether the records and the journal of `held` follow those of the last Append without a gap.
  bool IsContinuedBy(const HeldStore& held) const;
  // Copies records until `budget_bytes` are used up. False: call it again, with the same store.
  absl::StatusOr<bool> Append(const HeldStore& held, size_t& budget_bytes);
  // Makes the complete Appends durable, of which there is at least one.
  absl::StatusOr<HeldStore> Commit();

 private:
  SpoolPartWriter(storage::FileSystem& files, std::string directory,
                  std::shared_ptr<kv::Backend> store, int64_t after);

  absl::Status CopyState(const kv::BackendReader& source);

  storage::FileSystem& files_;
  const std::string directory_;
  const std::shared_ptr<kv::Backend> store_;
  const int64_t after_;
  int64_t revision_;                // of the last complete Append
  std::string next_record_;         // its key
  std::string last_journal_chunk_;  // its key
  std::set<kv::LeaseId> leases_;    // that the records name
};

}  // namespace pintle::server::replica
