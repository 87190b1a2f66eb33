// kubeadm's ConfigMap, from which `kubeadm join --control-plane` takes the new member's image.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace pintle::server::cli {

// `image`: REPOSITORY/etcd:TAG. Connects with the machine's admin.conf.
absl::Status SetKubeadmEtcdImage(const std::string& image);

}  // namespace pintle::server::cli
