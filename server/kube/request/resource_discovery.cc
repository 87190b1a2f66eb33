#include "server/kube/request/resource_discovery.h"

#include <map>
#include <string>
#include <utility>

#include "object/model/document/path.h"

namespace pintle::server::kube {
namespace {

Json DiscoveredKind(const Json& from) {
  Json kind;
  for (const char* field : {"group", "version", "kind"}) kind[field] = StringAt(from, {field});
  return kind;
}

// The fields that both forms spell alike.
Json DiscoveryEntry(const char* name_field, const std::string& name, const Json& kind,
                    const Json& from) {
  Json entry = {{name_field, name}, {"responseKind", DiscoveredKind(kind)}, {"verbs", nullptr}};
  if (At(from, {"verbs"}).is_array()) entry["verbs"] = Json::array();
  for (const char* field : {"verbs", "shortNames", "categories"}) {
    for (const Json& each : At(from, {field})) {
      if (each.is_string()) entry[field].push_back(each);
    }
  }
  for (const Json& each : At(from, {"acceptedTypes"}))
    entry["acceptedTypes"].push_back(DiscoveredKind(each));
  return entry;
}

Json CopyDiscoveredResource(const Json& from) {
  const auto copy = [](const char* name_field, const Json& each) {
    return DiscoveryEntry(name_field, StringAt(each, {name_field}), At(each, {"responseKind"}),
                          each);
  };
  Json entry = copy("resource", from);
  for (const char* field : {"scope", "singularResource"}) entry[field] = StringAt(from, {field});
  for (const Json& each : At(from, {"subresources"}))
    entry["subresources"].push_back(copy("subresource", each));
  return entry;
}

}  // namespace

std::optional<Json> ResourcesOfPlainList(const Json& list, std::string_view group,
                                         std::string_view version) {
  const Json& listed = At(list, {"resources"});
  if (!list.is_object() || !(listed.is_array() || listed.is_null()) ||
      (list.contains("kind") && At(list, {"kind"}) != "APIResourceList"))
    return std::nullopt;
  Json resources = Json::array();
  std::map<std::string, size_t> index_of;
  const Json none;
  for (const bool takes_subresources : {false, true}) {
    for (const Json& each : listed) {
      const std::string name = StringAt(each, {"name"});
      const size_t slash = name.find('/');
      if ((slash != std::string::npos) != takes_subresources) continue;
      Json kind = DiscoveredKind(each);
      if (kind["version"] == "" && !version.empty()) {
        kind["group"] = group;
        kind["version"] = version;
      }
      const char* scope = At(each, {"namespaced"}) == true ? "Namespaced" : "Cluster";
      const auto [index, is_new] = index_of.emplace(name.substr(0, slash), resources.size());
      if (is_new) {
        // Metrics APIs list "pods/requests" without "pods", which then has no kind and no verbs.
        const Json& own = takes_subresources ? none : each;
        Json entry = DiscoveryEntry("resource", index->first, own.is_null() ? none : kind, own);
        entry["scope"] = scope;
        entry["singularResource"] = StringAt(own, {"singularName"});
        resources.push_back(std::move(entry));
      }
      if (!takes_subresources) continue;
      Json& parent = resources[index->second];
      if (parent["scope"] != scope) return std::nullopt;
      parent["subresources"].push_back(
          DiscoveryEntry("subresource", name.substr(slash + 1), kind, each));
    }
  }
  return resources;
}

std::optional<Json> ResourcesOfAggregatedList(const Json& list, std::string_view group,
                                              std::string_view version) {
  if (StringAt(list, {"kind"}) != "APIGroupDiscoveryList") return std::nullopt;
  Json resources = Json::array();
  for (const Json& item : At(list, {"items"})) {
    if (StringAt(item, {"metadata", "name"}) != group) continue;
    for (const Json& each : At(item, {"versions"})) {
      if (StringAt(each, {"version"}) != version) continue;
      for (const Json& resource : At(each, {"resources"}))
        resources.push_back(CopyDiscoveredResource(resource));
    }
  }
  return resources;
}

}  // namespace pintle::server::kube
