// A CRD that was refused a name gets it once the name is free.
#pragma once

#include <string>
#include <vector>

#include "server/kube/request/registry.h"
#include "server/kube/storage/store.h"

namespace pintle::server::kube {

// On the member's background thread. Writes only the first CRD whose status changes, since the next
// may want the same name; that write leads to another call. Any thread.
void RetryNames(Store& store, RegistryPtr registry, std::vector<std::string> waiting);

}  // namespace pintle::server::kube
