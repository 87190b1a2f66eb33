// ObjectWriter: the requests that bring back one object of a plan. Blocks.
//
// An object is created with the annotation kUndoPending. One patch then gives it its owners and
// field managers, and removes that, so a repeated run knows what is left to do.
#pragma once

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/undo/apply/console.h"
#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

// `live` with the fields reversed in which the planned object differs from its basis. It adds the
// conflicts to `planned`.
nlohmann::json WithEditsReversed(PlannedObject& planned, nlohmann::json live,
                                 const UndoRequest& request);

class ObjectWriter {
 public:
  ObjectWriter(const ObjectPlan& plan, LiveApi& api, Console& console)
      : plan_(plan), api_(api), console_(console) {}

  // Moves its action towards kKeep. Errors: those of LiveApi. UNAVAILABLE also while its deletion
  // lasts. FAILED_PRECONDITION: it waits for another object of the plan. ABORTED: it has changed.
  absl::Status Advance(PlannedObject& planned);

 private:
  absl::Status Create(PlannedObject& planned);
  absl::Status TakeExisting(PlannedObject& planned);
  absl::Status Finish(PlannedObject& planned);
  absl::Status Overwrite(PlannedObject& planned);
  absl::Status Adopt(PlannedObject& planned);
  absl::Status Delete(PlannedObject& planned);
  absl::Status PatchMetadata(PlannedObject& planned, nlohmann::json metadata);
  absl::StatusOr<nlohmann::json> LiveOwners(const PlannedObject& planned, bool reports);
  bool ReleaseTaken(nlohmann::json& object, const absl::Status& error);

  const ObjectPlan& plan_;
  LiveApi& api_;
  Console& console_;
};

}  // namespace pintle::server::undo
