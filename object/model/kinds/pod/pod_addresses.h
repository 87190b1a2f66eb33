// The IP addresses in a pod's status. Pure; any thread.
#pragma once

#include "object/model/kinds/resource.h"

namespace pintle::model {

// Makes podIP the first of podIPs. If they disagree, podIP wins: older kubelets know only that.
void SyncPodIps(Json& status);

void ValidatePodAddresses(const Json& status, FieldErrors& errors);

}  // namespace pintle::model
