// What of the log may be forgotten, in memory and on disk.
//
// Never more than a crash of the store can do without. Beyond that: the last `entries` are kept for
// followers that were away for a moment, and as much as a follower still needs that is there, or is
// being sent a snapshot; the first within `bytes`, the second within `most_bytes`. Who needs more
// gets a snapshot. Pure functions; thread: replica.
#pragma once

#include <cstddef>
#include <cstdint>

#include "raft/memory_log.h"
#include "raft/status.h"
#include "raft/types.h"

namespace pintle::server::replica {

struct LogRetention {
  uint64_t entries = 5000;
  size_t bytes = size_t{32} << 20;
  size_t most_bytes = size_t{256} << 20;
  // A large store's snapshot takes long, and the log since its start must still be there then:
  // `most_bytes` grows to an eighth of the store, up to this.
  size_t max_large_store_bytes = 0;
  // When this much of the log waits for the store, the store is flushed.
  size_t max_unflushed_bytes = size_t{32} << 20;
  // When this much does, or the former and the store has no space, no further entries are taken.
  size_t max_backlog_bytes = size_t{192} << 20;
};

LogRetention ForStoreOf(int64_t store_bytes, LogRetention retention);

// The first entry that some follower still needs from this leader's log; kMaxIndex: none.
raft::Index FirstNeeded(const raft::Status& status);

// The bytes beyond `retention` that `log` holds only because the store has not flushed them.
size_t BytesAwaitingStore(const raft::MemoryLog& log, raft::Index durable,
                          const LogRetention& retention);

// Drops what may be dropped of `log`. `durable`: what the store cannot lose any more.
void DropOldEntries(raft::MemoryLog& log, raft::Index durable, raft::Index first_needed,
                    const LogRetention& retention);

}  // namespace pintle::server::replica
