// UndoChoice: what the planner has decided for one object or key. A plain value.
#pragma once

#include <cstdint>
#include <string>

#include "server/undo/plan/lives.h"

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

}  // namespace pintle::server::undo
