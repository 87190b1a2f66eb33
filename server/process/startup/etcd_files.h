// Where a member's files lie: in --data-dir, or, when those of an etcd member are there, beside
// them: the member goes on in etcd's place (takeover/take_over.h), and the first start makes its
// files of etcd's. That may take minutes, which the log and the service manager hear.
//
// The flags stay etcd's: what they say of the cluster's beginning does not count then, as with
// etcd. Blocks; errors are one line and say what to do, and leave etcd's files as they are.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "server/convert/takeover/guard.h"
#include "server/convert/takeover/standby.h"
#include "server/process/config/config.h"
#include "server/process/startup/membership.h"
#include "server/process/startup/tls_policies.h"

namespace pintle::server {

struct OwnFiles {
  Config config;  // with the directories that hold the member's own files
  takeover::Guard guard;
  // In a live migration: the files are only a copy until this has taken over, and need no guard.
  std::shared_ptr<takeover::Standby> standby{};
};
absl::StatusOr<OwnFiles> WithOwnFiles(const Config& config, const TlsPolicies& tls,
                                      const Wait& wait);

// All but `wait`.
takeover::Standby::Options StandbyOptionsOf(const Config& config, const TlsPolicies& tls);
storage::DataDirId NewDataDirId();

// For the operator. A standby must listen where its etcd does.
std::string ListenPortsOf(const Config& config);

}  // namespace pintle::server
