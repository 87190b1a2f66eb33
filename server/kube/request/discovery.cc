#include "server/kube/request/discovery.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/architecture.h"
#include "object/release.h"
#include "object/text.h"
#include "server/kube/formats/version_rank.h"
#include "server/kube/request/build_commit.h"
#include "server/kube/request/media.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kDiscoveryGroup = "apidiscovery.k8s.io";

struct GroupVersions {
  std::string group;
  std::vector<std::string> versions;  // the preferred one first
};

// The versionPriority of the APIService that kube-apiserver registers for the resource by itself.
int64_t DefaultVersionPriority(const Resource& row) {
  if (row.crd != nullptr) return 100;
  static constexpr std::pair<std::string_view, int64_t> kExceptions[] = {
      {"autoscaling/v2", 30}, {"flowcontrol.apiserver.k8s.io/v1", 21}, {"resource.k8s.io/v1", 21}};
  for (const auto& [group_version, priority] : kExceptions) {
    if (group_version == row.group_version()) return priority;
  }
  return Contains(row.version, "beta") ? 9 : 15;
}

// Clients read and write a kind in the first version that has it, which drops the fields that this
// version lacks. So the order must not depend on which CRD came first.
std::vector<GroupVersions> Groups(const ResourceList& resources,
                                  const VersionPriorities& priorities) {
  std::vector<GroupVersions> groups;
  std::map<std::string_view, std::map<std::string, int64_t>> priority_of;  // by group and version
  for (const Resource* row : resources) {
    auto& versions = priority_of[row->group];
    if (versions.empty()) groups.push_back({row->group, {}});
    if (!versions.contains(row->version)) versions[row->version] = DefaultVersionPriority(*row);
  }
  for (const VersionPriority& each : priorities) {
    auto& versions = priority_of[each.group];
    if (versions.contains(each.version)) versions[each.version] = each.priority;
  }
  for (GroupVersions& group : groups) {
    std::map<std::pair<int64_t, VersionRank>, std::string> sorted;
    for (const auto& [version, priority] : priority_of[group.group])
      sorted[{-priority, RankOfVersion(version)}] = version;
    for (auto& [place, version] : sorted) group.versions.push_back(std::move(version));
  }
  return groups;
}

Json VersionEntry(const std::string& group, const std::string& version) {
  return {{"groupVersion", StrCat(group, "/", version)}, {"version", version}};
}

Json GroupDocument(const GroupVersions& group) {
  Json versions = Json::array();
  for (const std::string& version : group.versions)
    versions.push_back(VersionEntry(group.group, version));
  Json preferred = versions.front();
  return {{"name", group.group},
          {"versions", std::move(versions)},
          {"preferredVersion", std::move(preferred)}};
}

Json ResourceEntry(const Resource& row) {
  Json entry = {{"name", row.plural},
                {"singularName", row.singular},
                {"namespaced", row.namespaced},
                {"kind", row.kind},
                {"verbs", row.verbs}};
  if (!row.short_names.empty()) entry["shortNames"] = row.short_names;
  if (!row.categories.empty()) entry["categories"] = row.categories;
  return entry;
}

Json SubresourceEntry(const Resource& row, const Subresource& sub) {
  Json entry = {{"name", StrCat(row.plural, "/", sub.name)},
                {"singularName", ""},
                {"namespaced", row.namespaced},
                {"kind", sub.kind.empty() ? row.kind : sub.kind},
                {"verbs", sub.verbs}};
  const bool elsewhere =
      !sub.kind.empty() && (sub.group != row.group || sub.version != row.version);
  if (elsewhere && !sub.version.empty()) {
    if (!sub.group.empty()) entry["group"] = sub.group;
    entry["version"] = sub.version;
  }
  return entry;
}

Json ResponseKind(std::string_view group, std::string_view version, std::string_view kind) {
  return {{"group", group}, {"version", version}, {"kind", kind}};
}

Json AggregatedResource(const Resource& row) {
  Json entry = {{"resource", row.plural},
                {"responseKind", ResponseKind(row.group, row.version, row.kind)},
                {"scope", row.namespaced ? "Namespaced" : "Cluster"},
                {"singularResource", row.singular},
                {"verbs", row.verbs}};
  if (!row.short_names.empty()) entry["shortNames"] = row.short_names;
  if (!row.categories.empty()) entry["categories"] = row.categories;
  for (const Subresource& sub : row.subresources) {
    const bool own = sub.kind.empty();
    entry["subresources"].push_back(
        {{"subresource", sub.name},
         {"responseKind", own ? ResponseKind(row.group, row.version, row.kind)
                              : ResponseKind(sub.group, sub.version, sub.kind)},
         {"verbs", sub.verbs}});
  }
  return entry;
}

Json AggregatedGroup(const ResourceList& all, const GroupVersions& group) {
  Json metadata = {{"creationTimestamp", nullptr}};
  if (!group.group.empty()) metadata["name"] = group.group;
  Json versions = Json::array();
  for (const std::string& version : group.versions) {
    Json resources = Json::array();
    for (const Resource* row : all) {
      if (row->group == group.group && row->version == version)
        resources.push_back(AggregatedResource(*row));
    }
    versions.push_back(
        {{"version", version}, {"freshness", "Current"}, {"resources", std::move(resources)}});
  }
  return {{"metadata", std::move(metadata)}, {"versions", std::move(versions)}};
}

}  // namespace

std::string GitVersion() { return KubernetesVersion() + "+pintle"; }

Json VersionDocument() {
  return {{"major", "1"},
          {"minor", std::to_string(kKubernetesMinor)},
          {"emulationMajor", "1"},
          {"emulationMinor", std::to_string(kKubernetesMinor)},
          {"minCompatibilityMajor", "1"},
          {"minCompatibilityMinor", std::to_string(kKubernetesMinor - 1)},
          {"gitVersion", GitVersion()},
          {"gitCommit", BuildCommit()},
          {"gitTreeState", "clean"},
          {"buildDate", "1970-01-01T00:00:00Z"},
          {"goVersion", "none"},
          {"compiler", "gcc"},
          {"platform", std::string("linux/") + base::kArchitecture}};
}

Json ApiVersions(std::string_view advertised_address) {
  return {{"kind", "APIVersions"},
          {"versions", Json::array({"v1"})},
          {"serverAddressByClientCIDRs",
           Json::array({{{"clientCIDR", "0.0.0.0/0"}, {"serverAddress", advertised_address}}})}};
}

Json ApiGroups(const ResourceList& resources, const VersionPriorities& priorities) {
  Json groups = Json::array();
  for (const GroupVersions& group : Groups(resources, priorities)) {
    if (!group.group.empty()) groups.push_back(GroupDocument(group));
  }
  return {{"kind", "APIGroupList"}, {"apiVersion", "v1"}, {"groups", std::move(groups)}};
}

std::optional<Json> ApiGroup(const ResourceList& resources, const VersionPriorities& priorities,
                             std::string_view name) {
  for (const GroupVersions& group : Groups(resources, priorities)) {
    if (group.group != name || name.empty()) continue;
    Json document = GroupDocument(group);
    document["kind"] = "APIGroup";
    document["apiVersion"] = "v1";
    return document;
  }
  return std::nullopt;
}

std::optional<Json> ApiResources(const ResourceList& resources, std::string_view group,
                                 std::string_view version) {
  Json entries = Json::array();
  for (const Resource* row : resources) {
    if (row->group != group || row->version != version) continue;
    entries.push_back(ResourceEntry(*row));
    for (const Subresource& sub : row->subresources) entries.push_back(SubresourceEntry(*row, sub));
  }
  if (entries.empty()) return std::nullopt;
  const std::string group_version =
      group.empty() ? std::string(version) : StrCat(group, "/", version);
  Json list = {{"kind", "APIResourceList"},
               {"groupVersion", group_version},
               {"resources", std::move(entries)}};
  if (!group.empty()) list["apiVersion"] = "v1";
  return list;
}

Json AggregatedDiscovery(const ResourceList& resources, VersionPriorities priorities, bool core,
                         std::string_view version) {
  // As upstream, where only the plain form obeys a local APIService.
  std::erase_if(priorities, [](const VersionPriority& each) { return each.is_local; });
  Json items = Json::array();
  for (const GroupVersions& group : Groups(resources, priorities)) {
    if (group.group.empty() == core) items.push_back(AggregatedGroup(resources, group));
  }
  return {{"kind", "APIGroupDiscoveryList"},
          {"apiVersion", StrCat(kDiscoveryGroup, "/", version)},
          {"metadata", Json::object()},
          {"items", std::move(items)}};
}

std::optional<std::string> AggregatedVersion(std::string_view accept) {
  for (const MediaClause& clause : ParseAccept(accept)) {
    const bool json = clause.type == "application/json" || clause.type == "*/*";
    if (!json) continue;
    if (clause.Parameter("as").empty()) return std::nullopt;
    const std::string_view version = clause.Parameter("v");
    if (clause.Parameter("as") == "APIGroupDiscoveryList" &&
        clause.Parameter("g") == kDiscoveryGroup && (version == "v2" || version == "v2beta1"))
      return std::string(version);
  }
  return std::nullopt;
}

}  // namespace pintle::server::kube
