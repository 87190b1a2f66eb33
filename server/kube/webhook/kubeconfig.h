// The kubeconfig file of an authentication, authorization or image policy webhook. For startup.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "server/kube/request/config_object.h"
#include "server/kube/webhook/callee.h"

namespace pintle::server::kube {

// The cluster and user of its current context, or without one, the only ones.
absl::StatusOr<Callee> ReadWebhookKubeconfig(const ConfigFile& origin);

}  // namespace pintle::server::kube
