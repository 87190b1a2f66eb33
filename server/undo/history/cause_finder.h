// CauseFinder: links each change of an object to the earlier one that made a controller act.
//
// The evidence is owner references, the namespace and the CRD. In doubt, a change has no cause:
// a wrong link would hide it. This only folds the rows of `pintle history`; no undo depends on it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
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

  explicit CauseFinder(const Selection& selection) : selection_(selection) {}

  // Sets `cause`, `is_routine` and `is_in_scope`. Call it in order, for all changes but noise.
  void Link(const Step& step);

 private:
  struct Chain {
    std::shared_ptr<const ChangeHeader> first;  // null: there is none
    bool is_in_scope = false;
  };
  struct Deletion {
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
  Chain DeletionOf(const std::string& id);
  Chain DeletionBehind(const Step& step);
  Chain DeletionOfOwners(const Step& step);
  Chain TriggerBehind(const Step& step);
  static bool IsReaction(const Step& step, const Trigger& trigger);
  void RememberTrigger(const Step& step, const Chain& chain, const std::string& id);
  void Remember(const Step& step, const Chain& chain);

  const Selection& selection_;
  // Both by UID. What others refer to by name is also there by its key.
  RecentMap<Deletion> deletions_;
  RecentMap<Trigger> triggers_;
  // By an owner's UID: the deletion of a dependent that it has not yet replaced.
  RecentMap<Trigger> losses_;
  // By UID: an edit of a built-in object's metadata alone, which its controller at most copies.
  RecentMap<Trigger> metadata_edits_;
};

}  // namespace pintle::server::undo
