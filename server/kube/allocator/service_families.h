// ServiceFamilies: ipFamilies and ipFamilyPolicy of a Service, settled by the families of the
// cluster's default ranges. Pure; any thread.
// Source: kube-apiserver, pkg/registry/core/service/storage/alloc.go.
#pragma once

#include <vector>

#include "object/model/formats/ip_address.h"
#include "object/model/kinds/resource.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

// Fills in what the client left out, and refuses (422) what this cluster has not. `old` null:
// create. As upstream, its errors come before those of validation.
Result<Done> SettleIpFamilies(Json& service, const Json* old, const std::vector<IpPrefix>& ranges);

}  // namespace pintle::server::kube
