// Holds each call until the member may serve it (server/replica/core/lifecycle.h). The call is
// parsed and authenticated only afterwards, so by the users and roles that the member has caught up
// with. With --client-cert-optional, it rejects remote callers without a certificate until
// authentication is enabled.
//
// Thread: each call's. Limits: 64 MiB of waiting requests ("etcdserver: too many requests").
#pragma once

#include "net/grpc/grpc.h"
#include "server/etcd/service.h"

namespace pintle::server::etcd {

// Wraps every method that the router has by now.
void GateUntilServing(net::GrpcRouter& router, const ServicePtr& service);

}  // namespace pintle::server::etcd
