// The memory and the time that a command would take, estimated from the key index before it is
// proposed.
//
// A request of a few bytes can delete or read every key. Once it is committed, every member has to
// apply it, and one that runs out of memory does so again at each restart. Apply never asks here,
// since members have different limits. kv/apply_cost.h is the same check for the other members.
//
// Pure; any thread. The time is O(log n) per range, and a bounded walk if the result is close.
#pragma once

#include <algorithm>
#include <cstdint>

#include "absl/status/statusor.h"
#include "kv/command.h"
#include "kv/index/key_index.h"
#include "kv/mvcc/lease_table.h"

namespace pintle::kv {

struct StoreSize {
  int64_t record_bytes = 0;  // on disk
  int64_t index_bytes = 0;   // in memory
  int64_t memory_limit_bytes = 0;

  // A write leaves a third of the limit to caches and other requests. Of a small limit it leaves
  // more, since an idle member already takes about 70 MB.
  int64_t max_write_bytes() const {
    constexpr int64_t kMinReserveBytes = int64_t{128} << 20;
    return LeftOf(memory_limit_bytes - std::max(memory_limit_bytes / 3, kMinReserveBytes));
  }
  // A read is rejected only if it cannot fit, since it does no harm after a restart.
  int64_t max_read_bytes() const { return LeftOf(memory_limit_bytes); }

 private:
  // Keys can still be read and deleted when the index has outgrown the limit.
  int64_t LeftOf(int64_t bytes) const {
    constexpr int64_t kMinBytes = int64_t{32} << 20;
    return std::max({bytes - index_bytes, memory_limit_bytes / 8, kMinBytes});
  }
};

// The index entries that a transaction's compares and ranges may visit (ReadLimits::steps).
int64_t MaxStepsOfTxn(KeyTree::Root keys);

// ReadView::CheckCost. A transaction counts with its costlier branch.
absl::StatusOr<int64_t> CheckCostOf(const Command& command, KeyTree::Root keys,
                                    const LeaseRoots& leases, const StoreSize& size);

}  // namespace pintle::kv
