// CauseFinder: links each change of an object to the earlier one that made a controller act.
//
// A deletion follows from another as the DependencyGraph says. To that, this adds what controllers
// do after an owner was created or edited, which only folds rows: no undo depends on it. In doubt,
// a change has no cause, because a wrong link would hide it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/undo/history/dependency_graph.h"
#include "server/undo/history/object_changes.h"
#include "server/undo/history/object_facts.h"
#include "server/undo/history/recent_map.h"

namespace pintle::server::undo {

class CauseFinder {
 public:
  // A version that is absent or cannot be decoded has the facts of the other, or none.
  struct Step {
    ObjectChange& change;
    const ObjectKey& object;
    const ObjectFacts& before;
    const ObjectFacts& after;
  };

  explicit CauseFinder(const ChangeSelection& selection)
      : selection_(selection), graph_(selection.keys) {}

  // Sets `cause`, `is_routine` and `is_in_scope`. Call it in order, for all changes but noise.
  void Link(const Step& step);

 private:
  struct Chain {
    std::shared_ptr<const ChangeHeader> first;  // null: there is none
    bool is_in_scope = false;
  };
  // The graph has only objects whose deletion began in the window.
  struct DeletedObject : DependencyNode {
    Chain chain;
    bool orphans_dependents = false;
  };
  // What an owner's controller may still be reacting to.
  struct Trigger {
    Chain chain;
    absl::Time time;
    bool is_edit = false;
    int64_t deletions_left = 0;
  };

  std::vector<std::string> OwnersOf(const Step& step) const;
  const DeletedObject* DeletedWithUid(const std::string& uid) const;
  Chain DeletionBehind(const Step& step) const;
  Chain DeletionAbove(const DependencyNode& dependent) const;
  std::vector<std::string> OwnersThatDoom(const Step& step) const;
  Chain TriggerBehind(const Step& step);
  static bool IsReaction(const Step& step, const Trigger& trigger);
  void RememberTrigger(const Step& step, const Chain& chain, const std::string& id);
  void RememberDeletion(const Step& step, const Chain& chain);
  void Remember(const Step& step, const Chain& chain);

  const ChangeSelection& selection_;
  DependencyGraph graph_;
  std::deque<DeletedObject> deleted_;                     // the nodes of the graph, oldest first
  std::map<std::string, DeletedObject*> deleted_by_key_;  // until the key is used again
  // By UID, and for a container also by key.
  RecentMap<Trigger> triggers_;
  // By an owner's UID: the deletion of a dependent that it has not yet replaced.
  RecentMap<Trigger> losses_;
  // By UID: an edit of a built-in object's metadata alone, which its controller at most copies.
  RecentMap<Trigger> metadata_edits_;
};

}  // namespace pintle::server::undo
