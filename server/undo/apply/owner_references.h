// The owner references of restored objects. A restored owner has a new UID, and the garbage
// collector deletes an object whose references all name UIDs that are gone. So every reference is
// rewritten, or left out.
//
// FAILED_PRECONDITION: an owner has yet to be created.
#pragma once

#include <nlohmann/json.hpp>
#include <vector>

#include "absl/status/statusor.h"
#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

struct RestoredOwners {
  nlohmann::json references = nlohmann::json::array();
  std::vector<ObjectReference> gone{};  // the owners that neither exist nor return
};

// For an object that is created again. It reads the owners that the plan does not restore.
absl::StatusOr<RestoredOwners> OwnersForCreation(const PlannedObject& planned,
                                                 const ObjectPlan& plan, LiveApi& api);

// For an object that has outlived an owner: the references of `live`, with the restored owners in
// place of the deleted ones. Pure.
absl::StatusOr<nlohmann::json> OwnersForAdoption(const PlannedObject& planned,
                                                 const nlohmann::json& live,
                                                 const ObjectPlan& plan);

}  // namespace pintle::server::undo
