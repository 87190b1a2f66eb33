// grpc.health.v1.Health: the server as a whole (service "") is SERVING once the member is listed.
#pragma once

#include "server/etcd/service.h"

namespace pintle::server::etcd {

void RegisterHealth(net::GrpcRouter& router, ServicePtr service);

}  // namespace pintle::server::etcd
