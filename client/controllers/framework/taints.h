// The taints that stand for a node's state, shared by the scheduler and the node lifecycle
// controller. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "client/json.h"

namespace pintle::client::controllers {

inline constexpr std::string_view kTaintUnreachable = "node.kubernetes.io/unreachable";
inline constexpr std::string_view kTaintNotReady = "node.kubernetes.io/not-ready";
inline constexpr std::string_view kTaintUnschedulable = "node.kubernetes.io/unschedulable";

// Keys of the NoSchedule taints that the node's conditions and spec.unschedulable call for.
std::vector<std::string_view> StateTaintKeys(const Json& node);
bool IsStateTaintKey(std::string_view key);

bool ToleratesTaint(const Json& pod, const Json& taint);

}  // namespace pintle::client::controllers
