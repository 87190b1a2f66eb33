// The background tick paces lease expiry, scans, the index file, snapshots and the checks of disk
// space. Unlike Raft's tick it has a fixed length, so a limit per background tick is a limit per
// second at any --heartbeat-interval.
#pragma once

#include <chrono>

namespace pintle::server::replica {

inline constexpr std::chrono::milliseconds kBackgroundTick{100};

}  // namespace pintle::server::replica
