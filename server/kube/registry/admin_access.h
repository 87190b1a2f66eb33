// Admin access to a device reaches past the claims of other tenants, so a namespace must allow it
// by a label. Any thread.
#pragma once

#include "server/kube/registry/plans.h"

namespace pintle::server::kube {

// For ResourceClaims, their status and their templates; other writes pass. `old`: null on create.
Result<Done> CheckAdminAccess(const WriteAttempt& attempt, const Json& object, const Json* old,
                              FieldErrors& errors);

}  // namespace pintle::server::kube
