// Routes: which code serves an authorized request, by its path, its verb and its subresource.
#pragma once

#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// Responds exactly once, now or later.
void Dispatch(const CallPtr& call);

}  // namespace pintle::server::kube
