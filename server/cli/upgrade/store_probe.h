// Asks a running member, through its etcd port, which API servers use its store. A request to its
// Kubernetes API cannot tell: the first one creates the default objects. Blocks.
#pragma once

#include "absl/status/statusor.h"
#include "server/cli/host/installation.h"

namespace pintle::server::cli {

struct StoreUse {
  bool has_objects = false;
  bool has_kube_apiserver = false;  // one that runs
};

bool IsMemberRunning(const Installation& member);
absl::StatusOr<StoreUse> ProbeStore(const Installation& member);

}  // namespace pintle::server::cli
