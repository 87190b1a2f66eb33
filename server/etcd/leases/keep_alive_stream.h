// One LeaseKeepAlive stream: responses are in the order of the requests.
//
// One batch is renewed at a time while the next one forms. When that one is full, the stream's
// requests are paused, so a client that is faster than the leader, or than its own reading, is
// slowed down and never disconnected. Thread: the call's.
#pragma once

#include "server/etcd/service.h"

namespace pintle::server::etcd {

void RegisterKeepAlive(net::GrpcRouter& router, ServicePtr service);

}  // namespace pintle::server::etcd
