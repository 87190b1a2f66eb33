// The labels under which a request is counted. They are known before it is authenticated, so no
// value is the client's own text: each is a constant, or the name of something that is served.
// Thread: the call's.
#pragma once

#include "server/kube/handlers/call.h"
#include "server/kube/metrics/measured_exchange.h"

namespace pintle::server::kube {

RequestLabels LabelsOf(const Call& call);

}  // namespace pintle::server::kube
