// The implementation of KubernetesApi: it connects kube::KubeFace to its threads, its port, its
// configuration files and the web UI.
#pragma once

#include <memory>

#include "server/process/kubernetes_api.h"

namespace pintle::server {

std::unique_ptr<KubernetesApi> MakeEmbeddedApi();

}  // namespace pintle::server
