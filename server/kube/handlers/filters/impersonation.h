// Impersonation: who may, asks as somebody else (kubectl --as, --as-group), by the headers
// Impersonate-User, -Group, -Uid and -Extra-<key>. Thread: the exchange's.
#pragma once

#include "absl/functional/any_invocable.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// Calls `next` with the one as whom the request is to be done: `requester` without such headers.
// Answers 403 when a right is missing, 400 when the headers make no sense.
void Impersonate(FaceContext& face, const net::HttpRequest& request, UserPtr requester,
                 const Reply& reply, absl::AnyInvocable<void(UserPtr)> next);

}  // namespace pintle::server::kube
