// The node ports of a Service, taken and released in the transaction that writes or removes it.
// Any thread. Source: kube-apiserver, pkg/registry/core/service/storage/alloc.go.
#pragma once

#include "server/kube/allocator/node_ports.h"

namespace pintle::server::kube {

struct ServicePorts {
  const StoreView& view;
  PortRange range;
  bool is_dry_run = false;  // as upstream, it accepts a port outside the range

  // Takes what `service` asks for or lacks, and releases what only `old` had. `old` null: create.
  Result<Done> Allocate(Json& service, const Json* old, StoreTxn& txn) const;
  Result<Done> Release(const Json& old, StoreTxn& txn) const;
};

}  // namespace pintle::server::kube
