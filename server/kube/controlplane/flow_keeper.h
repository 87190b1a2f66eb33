// Keeps upstream's default FlowSchemas and PriorityLevelConfigurations, and each schema's Dangling
// condition. A default object's spec is restored while its autoupdate annotation says "true".
#pragma once

#include <vector>

#include "server/kube/handlers/call.h"
#include "server/kube/storage/store_txn.h"

namespace pintle::server::kube {

// Empty when all is well, or while a kube-apiserver does this work. Any thread.
std::vector<StoreTxn> PlanFlowObjects(const FaceContext& face, const StoreView& view);

}  // namespace pintle::server::kube
