#include "server/kube/request/group_versions.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "object/model/formats/version_rank.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

struct BuiltInPriority {
  std::string_view group;
  int64_t of_group;
  int64_t of_v1 = 15;
};

// kube-apiserver's values. kubectl resolves an ambiguous name to the first group that has it.
constexpr BuiltInPriority kBuiltInPriorities[] = {
    {"apiregistration.k8s.io", 20001},
    {"", 18000},
    {"apps", 17800},
    {"events.k8s.io", 17750},
    {"authentication.k8s.io", 17700},
    {"authorization.k8s.io", 17600},
    {"autoscaling", 17500},
    {"batch", 17400},
    {"certificates.k8s.io", 17300},
    {"networking.k8s.io", 17200},
    {"policy", 17100},
    {"rbac.authorization.k8s.io", 17000},
    {"storage.k8s.io", 16800},
    {"admissionregistration.k8s.io", 16700},
    {"apiextensions.k8s.io", 16700},
    {"scheduling.k8s.io", 16600},
    {"coordination.k8s.io", 16500},
    {"node.k8s.io", 16300},
    {"discovery.k8s.io", 16200},
    {"resource.k8s.io", 16200, 21},
    {"flowcontrol.apiserver.k8s.io", 16100, 21},
    {"storagemigration.k8s.io", 15800},
};

ApiGroupVersion LocalGroupVersion(const Resource& row) {
  if (row.crd != nullptr)
    return {row.group, row.version, ApiGroupVersion::Source::kCustom, 1000, 100};
  ApiGroupVersion entry{row.group, row.version};
  for (const BuiltInPriority& each : kBuiltInPriorities) {
    if (each.group != row.group) continue;
    entry.group_priority = each.of_group;
    entry.version_priority = row.version == "v2" ? 30 : row.version == "v1" ? each.of_v1 : 9;
  }
  return entry;
}

using GroupVersionsByName =
    std::map<std::pair<std::string_view, std::string_view>, ApiGroupVersion>;

// A group has the highest priority of its versions. Clients use the first version that has a kind,
// which drops the fields that it lacks, so the order must not depend on which CRD came first.
DiscoveryTable InDiscoveryOrder(GroupVersionsByName entries, DiscoveryForm form) {
  std::multimap<std::pair<int64_t, std::string>, ApiGroupVersion> sorted;
  for (auto& [name, entry] : entries) {
    std::pair place(-entry.group_priority, entry.group);
    if (form == DiscoveryForm::kPlain) place.second = StrCat(entry.version, ".", entry.group);
    sorted.emplace(std::move(place), std::move(entry));
  }
  DiscoveryTable table;
  std::map<std::string, size_t> index_of;
  for (auto& [place, entry] : sorted) {
    const auto [index, is_new] = index_of.emplace(entry.group, table.size());
    if (is_new) table.emplace_back();
    table[index->second].push_back(std::move(entry));
  }
  for (std::vector<ApiGroupVersion>& versions : table) {
    std::ranges::sort(versions, {}, [](const ApiGroupVersion& each) {
      return std::pair(-each.version_priority, RankOfVersion(each.version));
    });
  }
  return table;
}

}  // namespace

DiscoveryTable MakeDiscoveryTable(const std::vector<const Resource*>& resources,
                                  const std::vector<ApiGroupVersion>& api_services,
                                  DiscoveryForm form) {
  using Source = ApiGroupVersion::Source;
  GroupVersionsByName entries;
  // A group version has one source: an aggregated API hides a built-in one, and both hide CRDs.
  for (const Resource* row : resources) {
    ApiGroupVersion& entry = entries[{row->group, row->version}];
    if (entry.resources.empty()) entry = LocalGroupVersion(*row);
    if (row->crd == nullptr || entry.source == Source::kCustom) entry.resources.push_back(row);
  }
  for (const ApiGroupVersion& service : api_services) {
    if (service.group.empty() || (service.is_local() && form != DiscoveryForm::kPlain)) continue;
    const auto served = entries.find({service.group, service.version});
    if (service.is_local() && served != entries.end()) {
      served->second.group_priority = service.group_priority;
      served->second.version_priority = service.version_priority;
    } else if (service.source != Source::kManagedService) {
      entries[{service.group, service.version}] = service;
    }
  }
  return InDiscoveryOrder(std::move(entries), form);
}

}  // namespace pintle::server::kube
