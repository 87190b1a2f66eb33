// Fold: makes the store of one revision from the changes up to it. The store is compacted to that
// revision. The same changes give the same content.
//
// One thread. Memory: the keys. Errors: the backend's.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "kv/backend.h"
#include "server/archive/reader/replay.h"

namespace pintle::server::archive {

class Fold {
 public:
  // For a lease that had ended before a member could archive it in format 1.
  static constexpr int64_t kUnknownTtlSeconds = 60;

  // `backend` is empty.
  explicit Fold(kv::Backend& backend) : backend_(backend) {}

  absl::Status Add(const Change& change);
  absl::Status Finish(int64_t revision, const Replayed& replayed);

 private:
  struct Version {
    kv::DeadRecord record;
    kv::LeaseId lease;
  };

  absl::Status Write();

  kv::Backend& backend_;
  absl::flat_hash_map<std::string, Version> live_;
  kv::BackendBatch batch_;
  size_t batch_bytes_ = 0;
  std::deque<kv::DeadRecord> dead_;
};

}  // namespace pintle::server::archive
