// Webhook configurations and APIServices, which make requests fail while their backend is gone.
// Blocks.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

// Whether it could keep other objects of the plan from returning. False for all other kinds.
bool MayBlockPlan(const nlohmann::json& object, const ObjectPlan& plan, LiveApi& api);

// An error while creating it would keep its own backend from ever starting.
absl::Status CheckBackendHasReturned(const nlohmann::json& object, const ObjectPlan& plan,
                                     LiveApi& api);

// How to get past the existing webhooks that `errors` name as unreachable. May be empty.
std::string AdviseOnWebhooks(const std::string& errors, LiveApi& api);

}  // namespace pintle::server::undo
