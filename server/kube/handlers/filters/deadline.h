// --request-timeout: a request that has no response by then gets a 504. A write that is
// not yet proposed is dropped; one that is may still take effect. Thread: the exchange's.
#pragma once

#include <memory>

#include "absl/time/time.h"
#include "net/http/http.h"
#include "server/kube/metrics/measured_exchange.h"
#include "server/kube/response/reply.h"

namespace pintle::server::kube {

// Returns the exchange for the handler, which drops a response that comes too late.
std::shared_ptr<net::HttpExchange> WithDeadline(const Reply& reply, absl::Duration timeout,
                                                std::shared_ptr<MeasuredExchange> measured);

}  // namespace pintle::server::kube
