// /healthz, /livez and /readyz with their single checks, and /metrics. Threads: any.
#pragma once

#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// True if the path is one of them; the exchange then gets its response, now or later.
bool HandleHealthPage(const CallPtr& call);

}  // namespace pintle::server::kube
