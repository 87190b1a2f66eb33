// PastObjects: the objects that an undo concerns, as they were. Blocks.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/cli/past/object_decoder.h"
#include "server/cli/past/past.h"
#include "server/cli/past/target.h"
#include "server/cli/undo/deletion.h"
#include "server/cli/undo/live_api.h"

namespace pintle::server::cli {

struct PastObjects {
  std::string heading;  // the plan's first line
  // The versions to restore, one for a name. Some may exist still, or again.
  std::vector<nlohmann::json> objects;
  // By UID: the last version of one of them, if that is a later one.
  std::map<std::string, nlohmann::json> last_versions;
  // These are only named in the plan.
  struct Named {
    nlohmann::json object;
    std::string note;
  };
  std::vector<Named> left_alone;
  // What those may need, by name: the CRDs of their kinds, and the volumes of their claims.
  std::map<std::string, nlohmann::json> definitions;
  std::map<std::string, nlohmann::json> volumes;
  // The namespace's objects that were deleted shortly before, oldest first.
  struct Deleted {
    nlohmann::json object;
    int64_t revision = 0;
  };
  std::vector<Deleted> deleted_before;
  std::vector<std::string> warnings;
  std::string cluster_uid;  // kube-system's
  absl::Time time;
};

// Fails if one of them cannot be decrypted.
absl::StatusOr<PastObjects> ReadPastObjects(const Past& past, const archive::Moment& moment,
                                            const Target& target, const ObjectDecoder& decoder);

// Also checks that they belong to the cluster of `api`.
absl::StatusOr<PastObjects> FindPastObjects(Past& past, const UndoRequest& request,
                                            const ObjectDecoder& decoder, LiveApi& api);

}  // namespace pintle::server::cli
