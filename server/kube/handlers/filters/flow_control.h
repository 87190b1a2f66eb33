// The flow control of one request: its memory, its deadline and its seat. Each filter may
// respond with 429.
//
// A request that is not complete by its deadline gets a 504, or is cut off if its response has
// begun. A write that is not yet proposed is then dropped; one that is may still take effect.
#pragma once

#include "server/kube/handlers/filters/filter.h"

namespace pintle::server::kube {

// Charges a large body to its connection, since authentication may have to wait.
void HoldBody(const PassPtr& pass);
// Applies the request's timeout to a wait that precedes Admit.
void LimitWaitBeforeAdmit(const CallPtr& call);
// Gives the call its ticket and its deadline; before authorization, as upstream.
void Admit(const PassPtr& pass);
// Charges the call's CPU time to its user from here on. A heavy user's call queues last.
void MeterCpu(const PassPtr& pass);
// Under load, holds a node's heartbeat for a moment (flowcontrol/heartbeats.h).
void GatherHeartbeats(const PassPtr& pass);
void TakeSeat(const PassPtr& pass);

StatusError RequestOutOfTime();

// What a request makes the server keep.
size_t BytesOfRequest(const net::HttpRequest& request);

// Watches, logs, exec sessions and proxied requests: they have no deadline, and keep no seat.
bool IsLongRunning(const Attributes& request);  // by name: an aggregated API has no Resource

}  // namespace pintle::server::kube
