// The Helm command that reverses an install, an upgrade or a rollback. Blocks.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "server/archive/reader/change_source.h"
#include "server/undo/history/object_decoder.h"

namespace pintle::server::undo {

// One or more runs of Helm on one release. The revisions are the store's.
struct HelmDeployment {
  std::string record_key;  // of the first run
  int64_t first = 0;       // it has created that record
  int64_t last = 0;
};

// For a shell.
struct HelmAdvice {
  // Empty if Helm cannot reverse it: no earlier revision is known to have been deployed, or Helm
  // would delete an object that existed before.
  std::string helm_command{};
  // Otherwise, the flags for `pintle undo` after its window, each with a space before it.
  std::string undo_flags{};
};

// It accompanies every advice with `undo_flags`.
inline constexpr char kHelmWindowCaution[] =
    "Its window may hold others' changes, so read the plan before you run it without --dry-run.";

absl::StatusOr<HelmAdvice> AdviceToReverse(const HelmDeployment& deployment,
                                           const archive::ChangeSource& source,
                                           const ObjectKeys& keys, const ObjectDecoder& decoder);

}  // namespace pintle::server::undo
