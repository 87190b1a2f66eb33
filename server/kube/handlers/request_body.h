// A request's body, decoded for its handler and for the audit log. Thread: the call's.
#pragma once

#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// As its BodyTypeOf. The audit log gets it with its defaults, as upstream's does.
Result<Json> DecodeRequestObject(Call& call);

// For a patch, or DeleteOptions.
void AuditRequestObject(const Call& call, const Json& object);

}  // namespace pintle::server::kube
