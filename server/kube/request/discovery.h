// Discovery: what /api, /apis and their groups say of the kinds that are served, and /version.
// Pure functions; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/kube/request/group_versions.h"

namespace pintle::server::kube {

std::string GitVersion();  // "v1.37.0+pintle"
Json VersionDocument();
Json RootPaths(const DiscoveryTable& table);            // GET /
Json ApiVersions(std::string_view advertised_address);  // GET /api
Json ApiGroups(const DiscoveryTable& table);            // GET /apis
std::optional<Json> ApiGroup(const DiscoveryTable& table, std::string_view group);
std::optional<Json> ApiResources(const DiscoveryTable& table, std::string_view group,
                                 std::string_view version);

// The aggregated form: the core group, or all others; `version` of apidiscovery.k8s.io: "v2" or
// "v2beta1".
Json AggregatedDiscovery(const DiscoveryTable& table, bool core, std::string_view version);
// The Content-Type and version of the aggregated form that an Accept header prefers to the plain
// one; nullopt: plain.
std::optional<std::string> AggregatedVersion(std::string_view accept);

}  // namespace pintle::server::kube
