// Owners: metadata.managedFields through the façade's writes: in whose name and through which part
// of them fields are written (ownership/managers.h does the rest). Pure functions; any thread.
#pragma once

#include <vector>

#include "server/kube/ownership/managers.h"
#include "server/kube/registry/plan_context.h"

namespace pintle::server::kube {

// What ownership has to know of a write: its manager, and what it cannot reach.
ownership::Write OwnedWrite(const PlanContext& context);

// A new object's fields are its writer's, whatever the client says. Called before the server fills
// in what it decides (addresses, ids): that is nobody's.
void OwnNewObject(const PlanContext& context, Json& object);

// The list out of metadata and back again. Comparing and copying goes without it meanwhile.
Json TakeOwners(Json& object);
void PutOwners(Json& object, Json owners);

// The list after an update from `before` to `after`. `sent` is what the client's object had:
// managers other than those stored count, [{}] clears the list, nothing leaves it as it is.
Json OwnersAfterUpdate(const PlanContext& context, const Json& before, const Json& after,
                       const Json& owners, const Json& sent);

// Entries that a client may not send.
void ValidateSentOwners(const Json& sent, FieldErrors& errors);

}  // namespace pintle::server::kube
