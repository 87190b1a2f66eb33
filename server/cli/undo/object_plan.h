// What an undo will do with each object, decided by a look at the live cluster. Changes nothing.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/undo/live_api.h"
#include "server/cli/undo/past_objects.h"

namespace pintle::server::cli {

// On an object from its creation until it has its owners and field managers, with its old UID.
inline constexpr char kUndoPending[] = "pintle.dev/undo-pending";

struct PlannedObject {
  enum class Action : uint8_t { kCreate, kFinish, kOverwrite, kKeep, kSkip };

  nlohmann::json past;
  nlohmann::json wanted{};  // ForCreation
  nlohmann::json live{};    // null: it does not exist
  Action action = Action::kCreate;
  std::string note{};
  nlohmann::json released_volume{};  // of a claim: the live volume that still names its old UID
};

struct ObjectPlan {
  std::vector<PlannedObject> objects;  // in the order of creation
  std::vector<std::string> warnings;

  std::string Table() const;
};

// FAILED_PRECONDITION: the deletion is still under way.
absl::StatusOr<ObjectPlan> PlanObjects(const PastObjects& past, LiveApi& api, bool overwrites);

bool IsPendingUndoOf(const nlohmann::json& live, const nlohmann::json& past);

}  // namespace pintle::server::cli
