// BackgroundWriter: applies batches to a backend on another thread, so that a snapshot keeps
// arriving while the disk writes its earlier parts.
//
// Batches are applied in order, in groups. One group is written while the next is collected; Add
// waits if that one is full too. An error may be returned by a later call, and then by every call.
//
// One thread calls it. Nothing else uses the backend until Finish has returned or this is gone.
#pragma once

#include <cstddef>
#include <future>
#include <vector>

#include "absl/status/status.h"
#include "kv/backend.h"

namespace pintle::server::replica {

class BackgroundWriter {
 public:
  // About one segment, so that each group has one flush to wait for.
  static constexpr size_t kDefaultGroupBytes = size_t{4} << 20;

  explicit BackgroundWriter(kv::Backend& backend, size_t group_bytes = kDefaultGroupBytes)
      : backend_(backend), max_group_bytes_(group_bytes) {}

  absl::Status Add(kv::BackendBatch batch);
  // Returns once every batch is applied.
  absl::Status Finish();

 private:
  absl::Status StartGroup();
  absl::Status WaitForGroup();

  kv::Backend& backend_;
  const size_t max_group_bytes_;
  std::vector<kv::BackendBatch> group_;
  size_t group_bytes_ = 0;
  absl::Status status_;
  std::future<absl::Status> writing_;  // its destructor waits
};

}  // namespace pintle::server::replica
