// ObjectCheck: whether an object exists and will stay. It reads each object once, so it serves one
// round of checks. Blocks.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

class ObjectCheck {
 public:
  explicit ObjectCheck(LiveApi& api) : api_(api) {}

  // Reads these several at a time, so that Verify need not.
  void ReadAhead(const std::vector<const PlannedObject*>& objects);
  // NOT_FOUND: it is gone, or about to go. Other errors: it cannot be read.
  absl::Status Verify(const PlannedObject& planned);

 private:
  // The object's outline, or a null.
  const absl::StatusOr<nlohmann::json>& Read(const ObjectReference& reference);
  // False if that is unknown.
  bool IsGoneOrGoing(const ObjectReference& reference);
  bool IsGarbage(const nlohmann::json& live);

  LiveApi& api_;
  std::map<std::string, absl::StatusOr<nlohmann::json>> read_;
  std::map<std::string, bool> is_garbage_;  // by UID
};

}  // namespace pintle::server::undo
