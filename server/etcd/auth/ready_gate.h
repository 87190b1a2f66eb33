// Holds calls back while the member cannot know whether authentication is enabled: its store is
// empty or incomplete, because it is joining the cluster, replaying its log or rebuilding the
// store.
//
// Such a call waits for a linearizable read, and fails with that read's error. Health checks and
// Status pass: they tell no more than /health and /metrics. Thread: each call's. Limits: 64 MiB of
// waiting requests ("etcdserver: too many requests").
#pragma once

#include "net/grpc/grpc.h"
#include "server/etcd/service.h"

namespace pintle::server::etcd {

// Wraps every method that `router` has, so a new one is covered without being listed.
void GateUntilReady(net::GrpcRouter& router, const ServicePtr& service);

}  // namespace pintle::server::etcd
