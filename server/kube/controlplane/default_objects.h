// Marks the control plane's writes, so that a full store's blocks let them pass. Pure.
#pragma once

#include "object/storage_key.h"
#include "server/kube/storage/store_txn.h"

namespace pintle::server::kube {

inline StoreTxn AsDefaultObjects(StoreTxn txn) {
  txn.guards.push_back({kDefaultObjectsKey, 0});
  return txn;
}

}  // namespace pintle::server::kube
