// The resources that a pod takes from its node's allocatable, as the kubelet counts them. Pure.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "absl/numeric/int128.h"
#include "client/json.h"

namespace pintle::client::controllers {

using Amount = absl::int128;  // thousandths of the unit; 64 bits of them end at 8 PiB
using ResourceAmounts = std::map<std::string, Amount, std::less<>>;  // by resource name

// Rounded up; a malformed quantity counts as zero.
ResourceAmounts AmountsOf(const Json& resource_list);

// The peak over the pod's life, or its pod-level requests, plus its overhead. During a resize the
// larger of the old and new size counts.
ResourceAmounts PodRequests(const Json& pod);

}  // namespace pintle::client::controllers
