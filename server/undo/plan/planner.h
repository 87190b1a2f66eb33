// The planner of `pintle undo`: what becomes of each object or key. It is a pure function of the
// selected writes and of what follows from them, and it reads neither times nor the live cluster.
// A repeated command makes the same choices.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/undo/plan/narrowing.h"
#include "server/undo/plan/undo_choice.h"
#include "server/undo/plan/undo_scope.h"

namespace pintle::server::undo {

class UndoPlanner {
 public:
  explicit UndoPlanner(const UndoRequest& request) : request_(request), narrowing_(request) {}

  // Ordered by key. It fails if it would reverse a change that may be older than --since. For plain
  // keys, call it for each of their parts (key_parts.h).
  absl::StatusOr<std::vector<UndoChoice>> Plan(const UndoScope& scope);
  // After the last call of Plan. NOT_FOUND: the selection, --only or --exclude matches nothing.
  absl::Status CheckMatched(std::vector<std::string>& warnings) const;

 private:
  const UndoRequest& request_;
  Narrowing narrowing_;
  bool has_choices_ = false;
  bool has_left_out_ = false;
};

}  // namespace pintle::server::undo
