// What a member with an empty data directory waits for before it founds a cluster: every other
// initial member must say that it has no data, and neither the archive nor a marker may show an
// earlier cluster (docs/decisions/0039-founding.md). It creates no data meanwhile. Blocks; the
// initial thread.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "net/tls/tls_policy.h"
#include "server/archive/format/archive_files.h"
#include "server/process/config/config.h"
#include "server/process/startup/membership.h"
#include "server/replica/peers/founder_port.h"

namespace pintle::server {

struct FoundingOptions {
  std::shared_ptr<net::TlsPolicy> peer_tls;  // may be null
  Wait wait;
  std::shared_ptr<const archive::ArchiveFiles> archive{};  // null: none is checked
  bool restores = false;                                   // as in replica::Founder
  bool awaits_members = true;  // false: they are asked only if an earlier cluster has left a trace
};

// The member has no data, and its settings make it an initial member.
bool WouldFoundCluster(const Config& config);

struct FoundingPermit {
  // It tells the others that this member has no data. Null if there are no others.
  std::unique_ptr<replica::FounderPort> port;
  bool is_late = false;  // the others have founded the cluster already
};

// FAILED_PRECONDITION: the cluster exists, and does not expect a member without data.
absl::StatusOr<FoundingPermit> AwaitFounding(const Config& config, const FoundingOptions& options);

// Before every start. With etcd's flags alone, a majority founds a cluster, as installers expect; a
// member with a keyring, or an unattended one, first awaits all the others.
absl::Status GuardFounding(const Config& config, bool is_unattended,
                           const FoundingOptions& options);

// `pintle member start-empty` leaves a request in the data directory, which ends that wait. It
// counts for one start, and only until the machine reboots.
absl::Status RequestEmptyStart(const Config& config);
bool IsEmptyStartRequested(const Config& config);

// How the member names its --initial-cluster-token to others (replica/membership/member_ids.h).
uint64_t ComparedTokenOf(const Config& config);
// For archive::SourceCluster. With Config::restore_id, the last one stands for that.
std::vector<uint64_t> SettingsIdsOf(const Config& config);
// For replica::MemberOptions. Empty if the cluster came from etcd's files.
std::vector<uint64_t> FoundersOf(const Config& config);

}  // namespace pintle::server
