// ServiceAddresses: the cluster IPs of Services, taken and released in the transaction that writes
// or removes the Service. Node ports are in service_ports.h. Immutable; any thread.
#pragma once

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "object/model/formats/ip_address.h"
#include "object/model/kinds/resource.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/allocator/node_ports.h"
#include "server/kube/storage/store_txn.h"
#include "server/kube/storage/store_view.h"

namespace pintle::server::kube {

struct ServiceAddresses {
  std::vector<IpPrefix> ranges;  // as configured (service_ranges.h)
  PortRange node_ports;

  // Whether objects of this kind hold addresses at all.
  static bool Concerns(const Resource& resource) {
    return resource.group.empty() && resource.plural == "services";
  }

  // Takes what `service` asks for or lacks, releases what only `old` had, and
  // puts the change into `txn`. `old` null: create. 422 and 500 in upstream's words.
  Result<Done> Allocate(const StoreView& view, Json& service, const Json* old, absl::Time now,
                        StoreTxn& txn) const;
  Result<Done> Release(const StoreView& view, const Json& old, absl::Time now, StoreTxn& txn) const;

  // The address of the Service default/kubernetes.
  std::string FirstIp(const StoreView& view) const;
};

}  // namespace pintle::server::kube
