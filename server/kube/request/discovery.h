// Discovery: what /api, /apis and their groups say of the kinds that are served, and /version.
// Pure functions; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

using ResourceList = std::vector<const Resource*>;  // groups are listed in this order

// The place that an APIService gives to a version within its group.
struct VersionPriority {
  std::string group, version;
  int64_t priority = 0;   // the highest is preferred
  bool is_local = false;  // the APIService names no Service
};
using VersionPriorities = std::vector<VersionPriority>;

std::string GitVersion();  // "v1.37.0+pintle"
Json VersionDocument();
Json ApiVersions(std::string_view advertised_address);                               // GET /api
Json ApiGroups(const ResourceList& resources, const VersionPriorities& priorities);  // GET /apis
// GET /apis/<group>
std::optional<Json> ApiGroup(const ResourceList& resources, const VersionPriorities& priorities,
                             std::string_view group);
std::optional<Json> ApiResources(const ResourceList& resources, std::string_view group,
                                 std::string_view version);

// The aggregated form: the core group, or all others; `version` of apidiscovery.k8s.io: "v2" or
// "v2beta1".
Json AggregatedDiscovery(const ResourceList& resources, VersionPriorities priorities, bool core,
                         std::string_view version);
// The Content-Type and version of the aggregated form that an Accept header prefers to the plain
// one; nullopt: plain.
std::optional<std::string> AggregatedVersion(std::string_view accept);

}  // namespace pintle::server::kube
