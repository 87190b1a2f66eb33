// Marks the control plane's writes, so that a full store's blocks let them pass. Pure.
#pragma once

#include "server/kube/storage/store_txn.h"
#include "server/replica/space/default_objects.h"

namespace pintle::server::kube {

inline StoreTxn AsDefaultObjects(StoreTxn txn) {
  txn.guards.push_back({replica::kDefaultObjectsKey, 0});
  return txn;
}

}  // namespace pintle::server::kube
