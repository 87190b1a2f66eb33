// Heavy requests run on worker threads, so that health checks and Lease updates on the same I/O
// thread do not wait for them.
#pragma once

#include "server/kube/handlers/filters/filter.h"

namespace pintle::server::kube {

// Reserves the memory for a request's documents. If it may be expensive, it continues on a worker,
// where it cannot stream.
void ReserveAndOffload(const PassPtr& pass);

}  // namespace pintle::server::kube
