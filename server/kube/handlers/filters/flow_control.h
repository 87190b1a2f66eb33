// The flow control of one request: its memory, its deadline and its seat. Thread: the exchange's.
//
// A request that is not complete by its deadline gets a 504, or is cut off if its response has
// begun. A write that is not yet proposed is then dropped; one that is may still take effect.
#pragma once

#include <memory>

#include "absl/functional/any_invocable.h"
#include "server/kube/handlers/call.h"
#include "server/kube/metrics/measured_exchange.h"

namespace pintle::server::kube {

// Before authorization, as upstream. Wraps reply.exchange. Null: it has responded with 429.
TicketPtr AdmitRequest(FaceContext& face, const Attributes& wanted, const net::HttpRequest& request,
                       Reply& reply, const std::shared_ptr<MeasuredExchange>& measured);

// After authorization. Calls `next` with a seat, or responds with 429.
void TakeSeat(const FaceContext& face, Ticket& ticket, const Reply& reply,
              std::shared_ptr<MeasuredExchange> measured, absl::AnyInvocable<void()> next);

// Watches, logs, exec sessions and proxied requests: they have no deadline, and keep no seat.
bool IsLongRunning(const Attributes& request);

}  // namespace pintle::server::kube
