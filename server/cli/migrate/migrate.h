// The procedures of `pintle migrate` and `pintle rollback`. As those of procedures.h, their steps
// refer to `installation` and `connector`. The installation has a process.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/core/plan.h"
#include "server/cli/migrate/etcd/coordinator.h"
#include "server/convert/takeover/layout.h"
#include "server/health/finding.h"

namespace pintle::server::cli {

struct MigrateRequest {
  MigrationOptions options;
  bool now = false;  // the others have switched, so this etcd cannot serve
  bool api_server = false;
  std::string api_flags_from;
};

struct MigrationReport {
  std::vector<health::Finding> store;
  std::vector<health::Finding> api;  // empty: this is not a Kubernetes cluster
};
MigrationReport CheckMigration(const Installation& installation, const Connector& connector,
                               const MigrateRequest& request);

absl::StatusOr<Plan> PlanMigration(const Installation& installation, const Connector& connector,
                                   const MigrateRequest& request);
absl::StatusOr<Plan> PlanAbort(const Installation& installation, const Connector& connector,
                               const MigrateRequest& request);

struct RollbackRequest {
  takeover::Place place;
  int64_t quota = 0;  // etcd's flag
  std::string encryption_file;
  bool dry_run = false;  // the conversion is then tried, and discarded
};
// For a stopped member.
absl::StatusOr<Plan> PlanRollback(const RollbackRequest& request);

// Puts kubeadm's kube-apiserver back.
absl::StatusOr<Plan> PlanApiRollback(const Installation& installation, const Connector& connector,
                                     const std::string& endpoint);
absl::StatusOr<Plan> PlanApiRollbackOfStoppedMember();

}  // namespace pintle::server::cli
