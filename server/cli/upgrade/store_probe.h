// Asks a running member, through its etcd port, whether its store has Kubernetes objects. A request
// to its Kubernetes API cannot tell: the first one creates the default objects. Blocks.
#pragma once

#include "absl/status/statusor.h"
#include "server/cli/host/installation.h"

namespace pintle::server::cli {

bool IsMemberRunning(const Installation& member);
absl::StatusOr<bool> StoreHasObjects(const Installation& member);

}  // namespace pintle::server::cli
