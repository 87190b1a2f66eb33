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

namespace pintle::server::cli {

struct PastObjects {
  // The target first. Then a namespace's or a CRD's objects, and the dependents of all these.
  std::vector<nlohmann::json> objects;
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

}  // namespace pintle::server::cli
