// A StatefulSet's pods below its partition get the template of status.currentRevision, which in a
// new StatefulSet is its first one. So it returns in two steps: with that older template and only
// those pods, and then as it was. Both take a PlannedObject with a `held_revision`, and block.
#pragma once

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/undo/apply/clock.h"
#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

absl::StatusOr<nlohmann::json> SpecBeforeRollout(const PlannedObject& set, LiveApi& api);
// UNAVAILABLE until the older template is recorded.
absl::Status RepeatRollout(PlannedObject& set, LiveApi& api, Clock& clock);

}  // namespace pintle::server::undo
