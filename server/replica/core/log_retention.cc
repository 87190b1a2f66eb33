#include "server/replica/core/log_retention.h"

#include <algorithm>

namespace pintle::server::replica {

LogRetention ForStoreOf(int64_t store_bytes, LogRetention retention) {
  retention.most_bytes =
      std::max(retention.most_bytes,
               std::min(static_cast<size_t>(store_bytes) / 8, retention.max_large_store_bytes));
  return retention;
}

raft::Index FirstNeeded(const raft::Status& status) {
  raft::Index first = raft::kMaxIndex;
  for (const raft::PeerStatus& peer : status.peers) {
    if (peer.snapshot_index != raft::Index{0}) {
      first = std::min(first, peer.snapshot_index + 1);
    } else if (peer.responsive && !peer.behind_log && !peer.departing) {
      first = std::min(first, peer.match_index + 1);
    }
  }
  return first;
}

size_t BytesAwaitingStore(const raft::MemoryLog& log, raft::Index durable,
                          const LogRetention& retention) {
  if (log.FirstIndex() <= durable) return 0;
  return log.size_bytes() - std::min(log.size_bytes(), retention.bytes);
}

void DropOldEntries(raft::MemoryLog& log, raft::Index durable, raft::Index first_needed,
                    const LogRetention& retention) {
  const raft::Index last = std::min(durable, log.LastIndex());
  for (raft::Index first = log.FirstIndex(); first <= last; ++first) {
    const bool many = log.LastIndex().value() - first.value() + 1 > retention.entries;
    if (!many && log.size_bytes() <= retention.bytes) return;
    if (first >= first_needed && log.size_bytes() <= retention.most_bytes) return;
    log.Compact(first);
  }
}

}  // namespace pintle::server::replica
