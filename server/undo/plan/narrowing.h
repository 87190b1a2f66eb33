// --only and --exclude of `pintle undo`. A pattern also covers the dependents and contents of what
// it matches. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/undo/plan/cascade.h"
#include "server/undo/plan/undo_choice.h"

namespace pintle::server::undo {

class Narrowing {
 public:
  explicit Narrowing(const UndoRequest& request) : request_(request) {}

  // Removes choices. --only keeps the namespaces, CRDs and guards that its objects need.
  void Apply(const Cascade& cascade, std::vector<UndoChoice>& choices);
  // NOT_FOUND: a pattern that may be mistyped, or all of --only, has matched nothing in any call.
  absl::Status CheckAllMatched(std::vector<std::string>& warnings) const;

 private:
  std::set<const Life*> LivesMatching(const std::vector<std::string>& patterns,
                                      const Cascade& cascade,
                                      const std::vector<UndoChoice>& choices);

  const UndoRequest& request_;
  std::set<std::string> matched_;  // patterns
};

// As TYPE/NAME.
bool IsNamedByOnly(const UndoRequest& request, const std::string& key);

}  // namespace pintle::server::undo
