// DependencyGraph: what is deleted with what. History folds its rows by it, and undo chooses by it
// what returns, so the two agree on the consequences of a deletion.
//
// An object depends on its owners, its namespace and its CRD, and Endpoints on their Service. It
// depends on its Helm release if the command that uninstalled the release has deleted it. Only the
// order of revisions counts, so a slow controller or a wrong clock changes no result. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/undo/history/change_author.h"
#include "server/undo/history/object_keys.h"

namespace pintle::server::undo {

// The keys of what `key` depends on by name: its namespace first, then its CRD or Service.
std::vector<std::string> ContainersOf(const ObjectKeys& keys, std::string_view key);

// One object, from its creation to its removal. A later object of the same name is another node.
struct DependencyNode {
  struct Deletion {
    int64_t revision = 0;  // in which it began
    ChangeAuthor author{};
  };

  std::string key{};
  std::string uid{};                  // empty: unknown
  std::vector<std::string> owners{};  // UIDs
  std::string release{};              // "NAMESPACE/NAME" of its Helm release; empty: none
  int64_t created = 0;                // 0: before all revisions that are of interest
  int64_t removed = INT64_MAX;
  std::optional<Deletion> deletion{};
  int64_t uninstalled = 0;  // of a release's record: the last revision of the uninstall
};

class DependencyGraph {
 public:
  // Which deletion takes an object along, even if controllers have yet to delete the object.
  struct Fate {
    // The object whose deletion began first, of this one and all that it depends on. If none is
    // deleted, it is the object itself.
    const DependencyNode* origin = nullptr;
    // Its parent on the way to `origin`. Null: it is the origin.
    const DependencyNode* taken_by = nullptr;
  };

  explicit DependencyGraph(const ObjectKeys& keys) : keys_(keys) {}

  // The graph refers to `node` until Remove. Add the nodes of one key in the order of their
  // creation. Afterwards, only `removed` may change.
  void Add(const DependencyNode& node);
  void Remove(const DependencyNode& node);

  // Null: there is none.
  const DependencyNode* OfUid(std::string_view uid) const;
  // In these two, `node` need not be in the graph.
  Fate FateOf(const DependencyNode& node) const;
  // The node itself, and then all that it depends on, nearest first.
  std::vector<const DependencyNode*> Ancestry(const DependencyNode& node, bool with_releases) const;

 private:
  using Nodes = std::vector<const DependencyNode*>;
  struct Ancestor {
    const DependencyNode* node;
    const DependencyNode* through;  // the parent with which the shortest way to it begins
  };

  Nodes ParentsOf(const DependencyNode& node, bool with_releases) const;
  std::vector<Ancestor> Ascend(const DependencyNode& node, bool with_releases) const;

  const ObjectKeys& keys_;
  std::map<std::string, const DependencyNode*, std::less<>> by_uid_;
  std::map<std::string, Nodes, std::less<>> containers_;  // by key, oldest first
  std::map<std::string, Nodes, std::less<>> uninstalls_;  // the records, by release
};

// Other objects depend on it by name.
bool IsContainer(const ObjectKey& object);

}  // namespace pintle::server::undo
