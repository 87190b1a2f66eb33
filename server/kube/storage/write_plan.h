// WritePlan: a transaction that is guarded by the revisions it was computed from, and the object to
// respond with.
#pragma once

#include <cstdint>

#include "object/model/kinds/status_error.h"
#include "server/kube/meta/model.h"
#include "server/kube/storage/store_txn.h"

namespace pintle::server::kube {

struct WritePlan {
  StoreTxn txn;          // empty: nothing to write
  int64_t revision = 0;  // of the write, once it is done
  Json object;           // gets that revision as its resourceVersion
  bool sets_resource_version = true;
  int http_status = 200;
};

}  // namespace pintle::server::kube
