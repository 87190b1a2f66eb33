#include "server/kube/authorization/node_graph.h"

#include <algorithm>
#include <set>

#include "object/model/document/path.h"
#include "server/kube/meta/needs.h"
#include "server/kube/selection/index_set.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

const Resource& GraphResource(std::string_view plural) { return *FindResource("", "v1", plural); }

// The others have a spec.nodeName.
bool IsReachedByPods(std::string_view resource) {
  return resource == "persistentvolumes" ||
         std::ranges::any_of(ReferenceFieldsOf(GraphResource("pods")), [&](const auto& field) {
           return field.resource == resource && field.target != ReferenceField::Target::kNoEdge;
         });
}

class NodeGraphWalk {
 public:
  NodeGraphWalk(Store& store, IndexSet& indexes, const std::string& node)
      : store_(store), indexes_(indexes), pods_{GraphResource("pods"), node} {}

  GraphSearch Run(const Attributes& object) {
    search_.is_related = IsRelated(object);
    return search_;
  }

 private:
  // The edges from one vertex, by the objects of one resource.
  struct Fan {
    const Resource& resource;
    std::string from;
    std::set<std::string> unindexed{};
  };

  bool IsRelated(const Attributes& object) {
    const Resource& resource = *FindResource(object.group, "v1", object.resource);
    if (resource.namespaced == object.name_space.empty()) return false;
    const std::string key = StorageKey(resource, {object.name_space, object.name});
    if (!IsReachedByPods(object.resource))
      return StringAt(Read(key), {"spec", "nodeName"}) == pods_.from;
    if (object.resource == "persistentvolumes") {
      const Json claim = At(Read(key), {"spec", "claimRef"});
      return !claim.is_null() && Uses("persistentvolumeclaims", StringAt(claim, {"namespace"}),
                                      StringAt(claim, {"name"}));
    }
    if (Uses(object.resource, object.name_space, object.name)) return true;
    if (object.resource != "secrets") return false;
    Fan volumes{GraphResource("persistentvolumes"),
                GraphVertex("secrets", object.name_space, object.name)};
    ReadUnindexed(volumes, "", [](const std::string&) { return true; });
    const auto is_its_claim = [&](const std::string& to) { return First(volumes, to) == to; };
    return !First(volumes, "").empty() &&
           (UsesOneOf(volumes) || ReadUnindexed(pods_, "", is_its_claim));
  }

  bool Uses(std::string_view resource, const std::string& name_space, std::string_view name) {
    const std::string vertex = GraphVertex(resource, name_space, name);
    bool is_indexed = false;
    LookUp(pods_, [&](const EdgeTable& table) { is_indexed = table.Has(pods_.from, vertex); });
    return is_indexed ||
           ReadUnindexed(pods_, name_space, [&](const std::string& to) { return to == vertex; });
  }

  // Both fans are sorted, so each skips to where the other is.
  bool UsesOneOf(const Fan& volumes) {
    for (std::string claim = First(volumes, ""); !claim.empty();) {
      const std::string used = First(pods_, claim);
      if (used.empty() || used == claim) return !used.empty();
      claim = First(volumes, used);
    }
    return false;
  }

  std::string First(const Fan& fan, const std::string& at) {
    std::string first;
    LookUp(fan, [&](const EdgeTable& table) { first = table.First(fan.from, at); });
    const auto other = fan.unindexed.lower_bound(at);
    return other != fan.unindexed.end() && (first.empty() || *other < first) ? *other : first;
  }

  // Adds the wanted edges that the index lacks. False: there are none.
  bool ReadUnindexed(Fan& fan, std::string_view name_space,
                     absl::FunctionRef<bool(const std::string&)> is_wanted) {
    const std::string prefix(CollectionRange(fan.resource, name_space).key);
    std::vector<std::string> keys;
    LookUp(fan, [&](const EdgeTable& table) { keys = table.Unindexed(fan.from, prefix); });
    for (const std::string& key : keys) {
      const GraphEdges edges = EdgesOf(fan.resource, Read(key));
      if (std::ranges::count(edges.from, fan.from) == 0) continue;
      for (const std::string& to : edges.to) {
        if (is_wanted(to)) fan.unindexed.insert(to);
      }
    }
    return !fan.unindexed.empty();
  }

  void LookUp(const Fan& fan, absl::FunctionRef<void(const EdgeTable&)> read) {
    constexpr int kMaxAttempts = 3;  // a compaction can end an index that lags
    ++search_.lookups;
    for (int i = 0; i < kMaxAttempts; ++i) {
      if (indexes_.Of(fan.resource)->ReadEdges(revision_, read)) return;
    }
    Needs::Note(KeysUnavailable());
  }

  // Null: it is absent or unreadable.
  Json Read(const std::string& key) {
    ++search_.reads;
    const Result<StoredPair> pair = ReadPair(store_.view(), key);
    if (!pair.ok() || !*pair) return nullptr;
    return ParseStored(pair->value, Parsing::kLazy);
  }

  Store& store_;
  IndexSet& indexes_;
  const int64_t revision_ = store_.view().revision();
  Fan pods_;
  GraphSearch search_;
};

}  // namespace

GraphSearch SearchNodeGraph(Store& store, IndexSet& indexes, const std::string& node,
                            const Attributes& object) {
  return NodeGraphWalk(store, indexes, node).Run(object);
}

std::vector<const Resource*> IndexesOfSearch(const Attributes& object) {
  if (object.name.empty() || !IsReachedByPods(object.resource)) return {};
  if (object.resource != "secrets") return {&GraphResource("pods")};
  return IndexesOfNodeGraph();
}

std::vector<const Resource*> IndexesOfNodeGraph() {
  return {&GraphResource("pods"), &GraphResource("persistentvolumes")};
}

}  // namespace pintle::server::kube
