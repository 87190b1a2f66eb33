#include "server/undo/history/dependency_graph.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace pintle::server::undo {
namespace {

constexpr std::string_view kServiceResource = "services/specs";

bool BeginsUninstall(const DependencyNode& node) { return node.deletion && node.uninstalled != 0; }

// Helm marks the release's record, deletes the objects, and then writes the record again.
bool IsDeletedByUninstall(const DependencyNode& node, const DependencyNode& record) {
  return node.deletion && record.deletion && record.deletion->revision < node.deletion->revision &&
         node.deletion->revision <= record.uninstalled &&
         record.deletion->author.SharesCommandWith(node.deletion->author);
}

}  // namespace

bool IsContainer(const ObjectKey& object) {
  return object.resource == kNamespaceResource || object.resource == kCrdResource ||
         object.resource == kServiceResource;
}

std::vector<std::string> ContainersOf(const ObjectKeys& keys, std::string_view key) {
  std::vector<std::string> containers;
  const std::optional<ObjectKey> object = keys.Parse(key);
  if (!object) return containers;
  if (!object->name_space.empty())
    containers.push_back(keys.KeyOf({kNamespaceResource, "", object->name_space}));
  if (const std::string crd = object->CrdName(); !crd.empty())
    containers.push_back(keys.KeyOf({kCrdResource, "", crd}));
  if (object->resource == "services/endpoints")
    containers.push_back(keys.KeyOf({kServiceResource, object->name_space, object->name}));
  return containers;
}

void DependencyGraph::Add(const DependencyNode& node) {
  PINTLE_CHECK(!node.deletion || node.created <= node.deletion->revision,
               "an object is deleted after it was created");
  if (!node.uid.empty()) by_uid_[node.uid] = &node;
  if (BeginsUninstall(node)) uninstalls_[node.release].push_back(&node);
  if (!IsContainer(keys_.Parse(node.key).value_or(ObjectKey()))) return;
  Nodes& namesakes = containers_[node.key];
  PINTLE_CHECK(namesakes.empty() || namesakes.back()->removed <= node.removed,
               "the objects of one name follow each other");
  namesakes.push_back(&node);
}

void DependencyGraph::Remove(const DependencyNode& node) {
  if (OfUid(node.uid) == &node) by_uid_.erase(node.uid);
  const auto erase = [&node](auto& index, const std::string& name) {
    const auto found = index.find(name);
    if (found == index.end()) return;
    std::erase(found->second, &node);
    if (found->second.empty()) index.erase(found);
  };
  erase(containers_, node.key);
  erase(uninstalls_, node.release);
}

const DependencyNode* DependencyGraph::OfUid(std::string_view uid) const {
  const auto found = by_uid_.find(uid);
  return found == by_uid_.end() ? nullptr : found->second;
}

DependencyGraph::Nodes DependencyGraph::ParentsOf(const DependencyNode& node,
                                                  bool with_releases) const {
  Nodes parents;
  for (const std::string& uid : node.owners) {
    if (const DependencyNode* const owner = OfUid(uid)) parents.push_back(owner);
  }
  for (const std::string& key : ContainersOf(keys_, node.key)) {
    const auto namesakes = containers_.find(key);
    if (namesakes == containers_.end()) continue;
    // Of several namespaces with one name, the object is in the first that outlasted its creation.
    const auto container =
        std::ranges::lower_bound(namesakes->second, node.created, {}, &DependencyNode::removed);
    if (container != namesakes->second.end()) parents.push_back(*container);
  }
  const auto records = with_releases ? uninstalls_.find(node.release) : uninstalls_.end();
  if (records == uninstalls_.end()) return parents;
  for (const DependencyNode* const record : records->second) {
    if (IsDeletedByUninstall(node, *record)) parents.push_back(record);
  }
  return parents;
}

// Breadth first. Owners may form a cycle.
std::vector<DependencyGraph::Ancestor> DependencyGraph::Ascend(const DependencyNode& node,
                                                               bool with_releases) const {
  std::vector<Ancestor> found = {{&node, nullptr}};
  for (size_t next = 0; next < found.size(); ++next) {
    const Ancestor child = found[next];
    for (const DependencyNode* const parent : ParentsOf(*child.node, with_releases)) {
      if (std::ranges::count(found, parent, &Ancestor::node) == 0)
        found.push_back({parent, child.through == nullptr ? parent : child.through});
    }
  }
  return found;
}

std::vector<const DependencyNode*> DependencyGraph::Ancestry(const DependencyNode& node,
                                                             bool with_releases) const {
  Nodes nodes;
  for (const Ancestor& each : Ascend(node, with_releases)) nodes.push_back(each.node);
  return nodes;
}

DependencyGraph::Fate DependencyGraph::FateOf(const DependencyNode& node) const {
  // One etcd request may delete a namespace and its objects in the same revision. The objects then
  // count as going with the namespace, as they would have anyway, so a tie goes to the ancestor.
  // An ancestor has the shorter ancestry, except in a cycle of owners, where the key decides.
  const auto rank = [this](const DependencyNode& each) {
    return std::pair(Ascend(each, /*with_releases=*/true).size(), std::string_view(each.key));
  };
  Fate fate{.origin = &node};
  int64_t earliest = INT64_MAX;
  for (const auto& [ancestor, through] : Ascend(node, /*with_releases=*/true)) {
    if (!ancestor->deletion) continue;
    const int64_t revision = ancestor->deletion->revision;
    if (revision > earliest || (revision == earliest && rank(*ancestor) >= rank(*fate.origin)))
      continue;
    earliest = revision;
    fate = {ancestor, through};
  }
  return fate;
}

}  // namespace pintle::server::undo
