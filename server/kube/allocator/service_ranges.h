// The ranges of cluster IPs: the ServiceCIDR objects. The one named "kubernetes" is made from
// --service-cluster-ip-range, and decides which IP families the cluster has. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "object/model/formats/ip_address.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/meta/model.h"
#include "server/kube/storage/store_txn.h"
#include "server/kube/storage/store_view.h"

namespace pintle::server::kube {

// One CIDR, or one of each family with the primary first, separated by a comma.
absl::StatusOr<std::vector<IpPrefix>> ParseServiceRanges(std::string_view text);

// The addresses that a Service can have are numbered from 0, which follows the network's own.
uint64_t UsableAddresses(const IpPrefix& range);
IpAddress AddressAt(const IpPrefix& range, uint64_t offset);
std::optional<uint64_t> OffsetIn(const IpPrefix& range, const IpAddress& address);

struct ServiceRanges {
  std::vector<IpPrefix> defaults;  // never empty
  std::vector<IpPrefix> usable;    // of every ServiceCIDR that is ready, the default one first

  // `configured` stands in while the default ServiceCIDR does not exist.
  static Result<ServiceRanges> Read(const StoreView& view, const std::vector<IpPrefix>& configured);
};

// Creates the default ServiceCIDR. With `may_widen`, also widens it or adds a family, if the
// configured ranges contain the stored ones.
StoreTxn PlanDefaultServiceCidr(const StoreView& view, const std::vector<IpPrefix>& configured,
                                bool may_widen, absl::Time now);

}  // namespace pintle::server::kube
