// The planner of `pintle undo`: which version of which object or key returns, and what is left
// alone. Pure: it does not look at the live cluster, and it recognizes the writes of an earlier
// run, so that a repeated command makes the same choices.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/undo/versions/undo_scope.h"

namespace pintle::server::cli {

struct UndoChoice {
  const Life* life = nullptr;  // in the scope
  std::shared_ptr<const LifeVersion> version{};
  std::string why_left{};  // empty: it is restored
  int64_t revision = 0;    // if it is left alone: one at which it had this version
  bool is_lost = false;    // the mistake has deleted it, or is about to
};

struct UndoChoices {
  std::vector<UndoChoice> all;        // ordered by key
  std::vector<std::string> warnings;  // with those of the scope
};

// NOT_FOUND: nothing is selected, and the scope has left nothing out.
absl::StatusOr<UndoChoices> ChooseVersions(const UndoRequest& request, const UndoScope& scope);

}  // namespace pintle::server::cli
