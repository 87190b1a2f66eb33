#include "server/kube/request/discovery.h"

#include <utility>
#include <vector>

#include "base/architecture.h"
#include "object/release.h"
#include "object/text.h"
#include "server/kube/request/build_commit.h"
#include "server/kube/request/media.h"
#include "server/kube/request/resource_discovery.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kDiscoveryGroup = "apidiscovery.k8s.io";

Json GroupDocument(const std::vector<ApiGroupVersion>& group) {
  Json versions = Json::array();
  for (const ApiGroupVersion& each : group)
    versions.push_back(
        {{"groupVersion", StrCat(each.group, "/", each.version)}, {"version", each.version}});
  Json preferred = versions.front();
  return {{"name", group.front().group},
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

Json PlainResourceList(const ApiGroupVersion& entry) {
  Json list = {{"kind", "APIResourceList"},
               {"groupVersion", entry.resources.front()->group_version()}};
  for (const Resource* row : entry.resources) {
    list["resources"].push_back(ResourceEntry(*row));
    for (const Subresource& sub : row->subresources)
      list["resources"].push_back(SubresourceEntry(*row, sub));
  }
  if (!entry.group.empty()) list["apiVersion"] = "v1";
  return list;
}

Json AggregatedGroup(const std::vector<ApiGroupVersion>& group) {
  Json metadata = {{"creationTimestamp", nullptr}};
  if (!group.front().group.empty()) metadata["name"] = group.front().group;
  Json versions = Json::array();
  for (const ApiGroupVersion& each : group) {
    Json entry = {{"version", each.version}, {"freshness", each.is_stale() ? "Stale" : "Current"}};
    if (!each.resources.empty()) {
      entry["resources"] = *ResourcesOfPlainList(PlainResourceList(each), each.group, each.version);
    } else if (each.remote_resources != nullptr && !each.remote_resources->empty()) {
      entry["resources"] = *each.remote_resources;
    }
    versions.push_back(std::move(entry));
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

Json RootPaths(const DiscoveryTable& table) {
  Json paths = Json::array({"/api", "/api/v1", "/apis"});
  for (const std::vector<ApiGroupVersion>& group : table) {
    if (group.front().group.empty()) continue;
    const std::string path = StrCat("/apis/", group.front().group);
    paths.push_back(path);
    for (const ApiGroupVersion& each : group) paths.push_back(StrCat(path, "/", each.version));
  }
  for (const char* path : {"/flagz", "/healthz", "/livez", "/openapi/v2", "/openapi/v3", "/readyz",
                           "/statusz", "/version"})
    paths.push_back(path);
  return {{"paths", std::move(paths)}};
}

Json ApiGroups(const DiscoveryTable& table) {
  Json groups = Json::array();
  for (const std::vector<ApiGroupVersion>& group : table) {
    if (!group.front().group.empty()) groups.push_back(GroupDocument(group));
  }
  return {{"kind", "APIGroupList"}, {"apiVersion", "v1"}, {"groups", std::move(groups)}};
}

std::optional<Json> ApiGroup(const DiscoveryTable& table, std::string_view name) {
  for (const std::vector<ApiGroupVersion>& group : table) {
    if (group.front().group != name || name.empty()) continue;
    Json document = GroupDocument(group);
    document["kind"] = "APIGroup";
    document["apiVersion"] = "v1";
    return document;
  }
  return std::nullopt;
}

std::optional<Json> ApiResources(const DiscoveryTable& table, std::string_view group,
                                 std::string_view version) {
  for (const std::vector<ApiGroupVersion>& versions : table) {
    for (const ApiGroupVersion& each : versions) {
      if (each.group == group && each.version == version && !each.resources.empty())
        return PlainResourceList(each);
    }
  }
  return std::nullopt;
}

Json AggregatedDiscovery(const DiscoveryTable& table, bool core, std::string_view version) {
  Json items = Json::array();
  for (const std::vector<ApiGroupVersion>& group : table) {
    if (group.front().group.empty() == core) items.push_back(AggregatedGroup(group));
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
