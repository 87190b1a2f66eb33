// The filters that find out who asks.
#pragma once

#include "server/kube/handlers/filters/filter.h"

namespace pintle::server::kube {

// Sets the pass's user, or responds 401 and logs why. Without an authenticator everybody is
// system:anonymous.
void Authenticate(const PassPtr& pass);
// For the audit log, the connection's account and the metrics.
void NoteRequester(const PassPtr& pass);
// After impersonation: the request is that user's from here on.
void AdoptUser(const PassPtr& pass);
void RejectCrossSiteWebSocket(const PassPtr& pass);

}  // namespace pintle::server::kube
