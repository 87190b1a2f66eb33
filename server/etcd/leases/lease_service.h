// etcdserverpb.Lease: grant, revoke, keep-alive stream, time to live, list.
//
// Ids are chosen, and short TTLs raised, here: before the proposal, so that the log holds what was
// granted.
#pragma once

#include "server/etcd/service.h"

namespace pintle::server::etcd {

void RegisterLease(net::GrpcRouter& router, ServicePtr service);

}  // namespace pintle::server::etcd
