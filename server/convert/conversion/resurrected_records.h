// ResurrectedRecords: the records of a LevelDB store that a compaction deleted, and that came back
// because LevelDB 1.23 can drop a deletion before its value.
//
// The store itself cannot tell them from live records. Its index file can, because it was written
// from memory. That evidence reaches up to the file's revision and the last finished compaction;
// above either, or without an intact file, no record counts as resurrected.
//
// One thread. Memory: the key index while it is read, then 16 bytes per record.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/backend.h"
#include "kv/types.h"
#include "server/storage/file_system.h"

namespace pintle::server::conversion {

class ResurrectedRecords {
 public:
  // `store` is the one in `folder`.
  static absl::StatusOr<ResurrectedRecords> Find(storage::FileSystem& files,
                                                 const std::string& folder,
                                                 const kv::BackendReader& store);

  // For any key that the store has.
  bool Contains(std::string_view key) const;

  // Writes them durably into a set-aside-* directory in `data_dir`, and logs the first ones.
  absl::Status SetAside(storage::FileSystem& files, const std::string& data_dir,
                        const kv::BackendReader& store) const;

 private:
  uint64_t sequence_ = 0;           // the store's Raft position
  int64_t known_up_to_ = 0;         // a revision
  std::vector<kv::Revision> live_;  // up to there, sorted
};

}  // namespace pintle::server::conversion
