// What it takes for every member to be able to apply a command (mvcc/request_cost.h). Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "kv/command.h"
#include "kv/read_view.h"

namespace pintle::kv {

// As ReadView::CheckCost, for a member that has this state and that memory limit, and builds no
// response. `view` is a Store's.
absl::Status CheckApplyCost(const ReadView& view, const Command& command,
                            int64_t memory_limit_bytes);

// Some keys of a lease that has too many for one revision. The last one may exceed `max_bytes`.
std::vector<std::string> FirstKeysOfLease(const ReadView& view, LeaseId lease, size_t max_keys,
                                          size_t max_bytes);

}  // namespace pintle::kv
