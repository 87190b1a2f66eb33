// Holding and raising the cluster's feature level (docs/decisions/0012-feature-level.md).
//
// An enabled Maintenance.Downgrade is replicated state that every member reports, and that holds
// the level. kFinishUpgradeMethod raises the level at once, and cancels the downgrade. Each call
// makes a linearizable read, and then proposes its entries.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/etcd/service.h"

namespace pintle::server::etcd {

// "3.6", "3.6.4" or "3.6.4-rc.1" as a cluster's version, "3.6.0"; nullopt: no version.
std::optional<std::string> ParseClusterVersion(std::string_view text);
// The only one that may be gone back to; nullopt: there is none.
std::optional<std::string> VersionBefore(std::string_view cluster_version);

// What all members agree on, "3.7.0", and so what they store: the version to go back to, if there
// is one.
std::string ClusterVersion(const Service& service);
// `own`: of this binary.
std::string ClusterVersion(const replica::LocalMember& member, const std::string& own);
// The body of /version.
std::string VersionJson(const std::string& version, const std::string& cluster);

void RegisterDowngrade(net::GrpcRouter& router, ServicePtr service);

}  // namespace pintle::server::etcd
