// Proxy: a request for another server's part of the API, passed on in the name of who asks.
//
// That server believes the headers X-Remote-* of whoever shows this member's certificate for it,
// and decides itself, by asking back. Answers are passed on as they come, watches and upgrades too
// (proxy/relay.h). Thread: the exchange's.
#pragma once

#include "server/kube/handlers/call.h"
#include "server/kube/handlers/remote_apis.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

void PassOn(const Call& call);

// The headers that say who asks.
void AddRemoteUser(const User& user, net::Headers& headers);

}  // namespace pintle::server::kube
