// Pintle's own RPCs behind `pintle top` and `pintle status --endpoints`. They are for the user
// root.
//
// Top takes a google.protobuf.BoolValue: whether to measure the keys too. Facts takes an Empty.
// Each returns a StringValue: the JSON of /page/top, and of health/member_facts.h.
#pragma once

#include "net/grpc/grpc.h"
#include "server/etcd/service.h"

namespace pintle::server::etcd {

// Adds those for which EtcdFaceOptions has a function.
void RegisterTop(net::GrpcRouter& router, const ServicePtr& service);

}  // namespace pintle::server::etcd
