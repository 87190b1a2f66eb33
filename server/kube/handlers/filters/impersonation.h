// Impersonation: who may, asks as somebody else (kubectl --as, --as-group), by the headers
// Impersonate-User, -Group, -Uid and -Extra-<key>. Thread: the exchange's.
#pragma once

#include "absl/functional/any_invocable.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

bool HasImpersonationHeaders(const net::HttpRequest& request);

// Calls `next` with the user as whom the request is to be done. `attributes`: of the request, with
// the user who sent it. Responds 403 when a permission is missing, 400 when the headers make no
// sense.
void Impersonate(FaceContext& face, const net::HttpRequest& request, Attributes attributes,
                 const Reply& reply, absl::AnyInvocable<void(UserPtr)> next);

}  // namespace pintle::server::kube
