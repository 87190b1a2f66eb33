// The shortest TTL of a lease: 1.5 election timeouts, rounded exactly as etcd does, because a
// migration must find the TTL that etcd gave a lease. A pure function.
#pragma once

#include <cstdint>

namespace pintle::server::replica {

constexpr int64_t MinLeaseTtlSeconds(int64_t election_timeout_ms, int64_t heartbeat_interval_ms) {
  const int64_t election_ticks = election_timeout_ms / heartbeat_interval_ms;
  return (3 * election_ticks / 2 * heartbeat_interval_ms + 999) / 1000;
}

}  // namespace pintle::server::replica
