// Asks a running member, through its etcd port, which API servers use its store, and how full it
// is. A request to its Kubernetes API cannot tell: the first one creates the default objects.
// Blocks.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "server/cli/host/installation.h"

namespace pintle::server::cli {

struct StoreUse {
  bool has_objects = false;
  bool has_kube_apiserver = false;  // one that runs
  int64_t used_bytes = 0;           // as the quota counts them
};

bool IsMemberRunning(const Installation& member);
absl::StatusOr<StoreUse> ProbeStore(const Installation& member);

}  // namespace pintle::server::cli
