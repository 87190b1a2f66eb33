// Cascade: the DependencyGraph of the lives that an undo has read, and the search for more of them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "server/undo/history/dependency_graph.h"
#include "server/undo/history/object_keys.h"
#include "server/undo/plan/lives.h"

namespace pintle::server::undo {

struct Dependents {
  archive::Values values;
  std::vector<absl::Status> unreadable;  // encrypted objects that may belong to them
};
// The objects of one state that depend on `roots`, directly or not. Blocks.
using ReadValues = std::function<absl::StatusOr<archive::Values>(const archive::KeyFilter&)>;
absl::StatusOr<Dependents> ReadDependents(const std::vector<const Life*>& roots,
                                          const ObjectKeys& keys, const ObjectDecoder& decoder,
                                          const ReadValues& read);

// `lives` must not change while this exists.
class Cascade {
 public:
  Cascade(const Lives& lives, const ObjectKeys& keys);

  // Null: there is none.
  const Life* OfUid(std::string_view uid) const { return LifeOf(graph_.OfUid(uid)); }
  // The life, and all that it depends on.
  std::vector<const Life*> Ancestry(const Life& life, bool with_releases) const;
  // Null: none has taken it along.
  const Life* TakenBy(const Life& life) const { return LifeOf(nodes_.at(&life).fate.taken_by); }
  // The one that was deleted for its own sake, or else the life itself.
  const Life& Origin(const Life& life) const { return *LifeOf(nodes_.at(&life).fate.origin); }

 private:
  struct Node : DependencyNode {
    const Life* life = nullptr;
    DependencyGraph::Fate fate{};
  };

  static const Life* LifeOf(const DependencyNode* node) {
    return node == nullptr ? nullptr : static_cast<const Node*>(node)->life;
  }

  std::map<const Life*, Node> nodes_;
  DependencyGraph graph_;
};

}  // namespace pintle::server::undo
