// Scrubber: reads all segments and the manifest from the disk at every scrub interval, so that
// damage is found while another copy exists. The store notices it as it does for any reader.
//
// The first pass starts soon after the member does, or frequent restarts would prevent all. A pass
// ends with a flush, after which the member no longer depends on older WAL entries.
//
// Threads: Tick from the main loop; the reading on the snapshot thread, one segment per task.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "absl/time/time.h"
#include "server/replica/clock.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/counters.h"
#include "server/replica/store/active_store.h"

namespace pintle::server::replica {

class Scrubber {
 public:
  static constexpr int64_t kBytesPerSecond = int64_t{8} << 20;
  static constexpr absl::Duration kFirstPassAfter = absl::Minutes(10);

  struct Dependencies {
    const Clock& clock;
    MemberCounters& counters;
    const ActiveStore& store;
    SnapshotMailbox& snapshot_mailbox;
  };
  Scrubber(const Dependencies& dependencies, absl::Duration interval);

  void Tick();

 private:
  struct Pass {
    absl::Time begun;
    kv::Revision next;
    int64_t last_revision = 0;  // so that it also ends under load
    bool complete = true;
  };

  void Step();
  void Finish(storage::WriteBehind& backend) ABSL_EXCLUSIVE_LOCKS_REQUIRED(kSnapshotThread);

  const Dependencies deps_;
  const absl::Duration interval_;
  TaskSlot step_;
  std::atomic<int64_t> due_ns_;
  std::optional<Pass> pass_ ABSL_GUARDED_BY(kSnapshotThread);
};

}  // namespace pintle::server::replica
