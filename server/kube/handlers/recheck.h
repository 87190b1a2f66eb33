// Rechecks a request that has waited: for a linearizable read, in a queue or for a webhook. Its
// token or its permission may have been revoked since, or its CRD may have changed.
//
// Thread: the exchange's.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// The present revision of the request's CRD, or 0 if it has none. nullopt: the CRD has changed in a
// way that matters to the request.
std::optional<int64_t> CurrentCrdRevision(const Call& call);
inline bool CrdHasChanged(const Call& call) { return !CurrentCrdRevision(call).has_value(); }
// The request was authorized a while ago, or by a member that was behind.
bool AuthorizationIsOld(const Call& call);

// Calls `next` if the request may continue. Otherwise it has been rejected, or has started again.
template <typename Next>
void AfterWait(const CallPtr& call, Next next) {
  if (CrdHasChanged(*call)) return call->face.filters.Restart(call);
  if (!AuthorizationIsOld(*call)) return next();
  call->face.filters.Reauthorize(call, std::move(next));
}

}  // namespace pintle::server::kube
