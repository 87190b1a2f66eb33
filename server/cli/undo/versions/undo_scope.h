// UndoScope: all that the planner needs from the past: the keys that a request is about, their
// lives, and those of their surroundings. Blocks.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/undo/versions/lives.h"
#include "server/cli/undo/versions/undo_start.h"

namespace pintle::server::cli {

struct UndoScope {
  UndoStart start;
  std::unique_ptr<Lives> lives{};
  // Without --since: the one object or key that is named, if any, and what existed of the target at
  // the start.
  std::string named_key{};
  archive::KeySet members{};
  // If the request is about a whole namespace: what was deleted elsewhere at about that time.
  archive::KeySet neighbors{};
  // With --since: selected plain keys in an undo of objects, and the reverse.
  archive::KeySet left_out{};
  std::vector<std::string> warnings{};
};

// `decoder` is null for plain keys.
absl::StatusOr<UndoScope> ReadUndoScope(const Past& past, const UndoRequest& request,
                                        const UndoStart& start, const ObjectDecoder* decoder);

// Empty unless the object is a claim that has a volume.
std::string VolumeKeyOf(const ObjectKeys& keys, const nlohmann::json& object);

}  // namespace pintle::server::cli
