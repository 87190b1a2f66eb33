// ServiceFamilies: ipFamilies and ipFamilyPolicy of a Service, settled by what the cluster has. Its
// service range is of one family, IPv4 (service_addresses.h). Pure; any thread.
// Source: kube-apiserver, pkg/registry/core/service/storage/alloc.go.
#pragma once

#include "server/kube/meta/status_error.h"
#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

// Fills in what the client left out, and refuses (422) what this cluster has not. `old` null:
// create. After validation, before addresses are taken.
Result<Done> SettleIpFamilies(Json& service, const Json* old);

}  // namespace pintle::server::kube
