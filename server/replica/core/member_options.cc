#include "server/replica/core/member_options.h"

#include <algorithm>

#include "base/status_macros.h"

namespace pintle::server::replica {

absl::StatusOr<raft::Config> RaftConfigOf(const MemberOptions& options) {
  raft::Config config;
  config.id = options.self();
  config.election_ticks = static_cast<uint32_t>(
      std::max<int64_t>(1, options.election_timeout_ms / options.heartbeat_interval_ms));
  config.heartbeat_ticks = 1;
  config.campaigns_late = options.avoid_leadership;
  config.sole_voter_campaigns_at_start = !options.standby;
  // All of it may come in one WAL write, which takes twice as much memory.
  config.max_uncommitted_bytes = size_t{128} << 20;
  PINTLE_RETURN_IF_ERROR(raft::Validate(config));
  return config;
}

}  // namespace pintle::server::replica
