#include "server/undo/apply/live_api.h"

#include <algorithm>

#include "object/dotted_path.h"
#include "server/archive/reader/in_parallel.h"

namespace pintle::server::undo {

ObjectReference ReferenceTo(const nlohmann::json& object) {
  return {std::string(Str(object, "apiVersion")), std::string(Str(object, "kind")),
          std::string(Str(object, "metadata.namespace")),
          std::string(Str(object, "metadata.name"))};
}

ObjectReference ReferenceToOwner(const nlohmann::json& owner_reference,
                                 const nlohmann::json& dependent) {
  return {
      std::string(Str(owner_reference, "apiVersion")), std::string(Str(owner_reference, "kind")),
      std::string(Str(dependent, "metadata.namespace")), std::string(Str(owner_reference, "name"))};
}

absl::Status ForEachInParallel(const LiveApi& api, size_t count,
                               absl::FunctionRef<absl::Status(size_t)> work) {
  // Each thread may open a connection, which takes as long as several requests.
  constexpr size_t kMinCallsPerThread = 8;
  return archive::InParallel(
      count, std::min(api.max_parallel_requests(), count / kMinCallsPerThread), work);
}

}  // namespace pintle::server::undo
