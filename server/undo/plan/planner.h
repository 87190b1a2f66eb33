// The planner of `pintle undo`: what becomes of each object or key. It is a pure function of the
// selected writes and of what follows from them, and it reads neither times nor the live cluster.
// A repeated command makes the same choices.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/undo/plan/undo_scope.h"

namespace pintle::server::undo {

struct UndoChoice {
  const Life* life = nullptr;  // in the scope
  VersionPtr version{};        // that it is to have
  int64_t revision = 0;        // for --at, to restore it by its name
  std::string why_left{};      // not empty: it is only named
  // Only the fields in which this differs from `version` are written. Null: all.
  VersionPtr basis{};
  FieldNotes conflicts{};
  std::string rest{};        // not empty: what of its selected changes is not reversed
  bool is_lost = false;      // the selection has deleted it, or is about to
  bool may_create = true;    // if it is missing
  bool is_unwanted = false;  // the selection has created it, and it is to be deleted
};

// Ordered by key. NOT_FOUND: --only or --exclude matches nothing. It also fails if it would
// reverse a change that may be older than --since.
absl::StatusOr<std::vector<UndoChoice>> PlanUndo(const UndoRequest& request, const UndoScope& scope,
                                                 std::vector<std::string>& warnings);

}  // namespace pintle::server::undo
