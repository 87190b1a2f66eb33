// PastObjects: the planner's choices for Kubernetes objects, as the writer needs them. Blocks.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/past/object_decoder.h"
#include "server/cli/past/past.h"
#include "server/cli/undo/live_api.h"
#include "server/cli/undo/undo_request.h"

namespace pintle::server::cli {

struct PastObjects {
  std::string heading;  // the plan's first line
  // The versions to restore, one for a name. Some may exist still, or again.
  std::vector<nlohmann::json> objects;
  // By UID: the last version of one of them before its deletion began, if that is a later one.
  std::map<std::string, nlohmann::json> last_versions;
  // By UID: the command that restores a deleted claim, whatever has had its name since.
  std::map<std::string, std::string> claim_commands;
  // These are only named in the plan.
  struct Named {
    nlohmann::json object;
    std::string note;
  };
  std::vector<Named> left_alone;
  // What `objects` may need, by name: the CRDs of their kinds, and the volumes of their claims.
  std::map<std::string, nlohmann::json> definitions;
  std::map<std::string, nlohmann::json> volumes;
  std::vector<std::string> warnings;
  absl::Status unreadable{};       // not OK: the undo fails, after it has restored the others
  bool selects_only_keys = false;  // the selected changes are all of plain keys
};

// Fails if they belong to another cluster than that of `api`, or if the named one cannot be read.
absl::StatusOr<PastObjects> FindPastObjects(Past& past, const UndoRequest& request,
                                            const ObjectDecoder& decoder, LiveApi& api);

}  // namespace pintle::server::cli
