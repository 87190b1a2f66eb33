// A request's body, decoded for its handler and for the audit log. Thread: the call's.
#pragma once

#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// As its BodyTypeOf. The audit log gets it with its defaults, as upstream's does.
Result<Json> DecodeRequestObject(Call& call);

void AuditPatch(const Call& call, const Json& patch);
// If the request has them in its body.
void AuditDeleteOptions(const Call& call);

}  // namespace pintle::server::kube
