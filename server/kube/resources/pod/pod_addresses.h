// The IP addresses in a pod's status. Pure; any thread.
#pragma once

#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

// Makes podIP the first of podIPs. If they disagree, podIP wins: older kubelets know only that.
void SyncPodIps(Json& status);

void ValidatePodAddresses(const Json& status, FieldErrors& errors);

}  // namespace pintle::server::kube
