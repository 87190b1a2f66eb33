// /healthz, /livez and /readyz with their single checks, and /metrics. Threads: any.
#pragma once

#include "server/kube/controlplane/bootstrap.h"
#include "server/kube/handlers/call.h"
#include "server/kube/metrics/measured_exchange.h"

namespace pintle::server::kube {

// True if the path is one of them; the exchange then gets its response, now or later.
bool HandleHealthPage(FaceContext& face, Bootstrap& bootstrap, const net::HttpRequest& request,
                      Reply reply, MeasuredExchange& measured);

}  // namespace pintle::server::kube
