#include "client/controllers/framework/taints.h"

#include <algorithm>

#include "client/controllers/framework/pod_util.h"

namespace pintle::client::controllers {
namespace {

struct ConditionTaint {
  std::string_view type;
  std::string_view status;
  std::string_view key;
};

constexpr ConditionTaint kConditionTaints[] = {
    {"Ready", "False", kTaintNotReady},
    {"Ready", "Unknown", kTaintUnreachable},
    {"MemoryPressure", "True", "node.kubernetes.io/memory-pressure"},
    {"DiskPressure", "True", "node.kubernetes.io/disk-pressure"},
    {"PIDPressure", "True", "node.kubernetes.io/pid-pressure"},
    {"NetworkUnavailable", "True", "node.kubernetes.io/network-unavailable"}};

}  // namespace

std::vector<std::string_view> StateTaintKeys(const Json& node) {
  std::vector<std::string_view> keys;
  const Json& conditions = At(node, "status.conditions");
  for (const auto& [type, status, key] : kConditionTaints) {
    if (Str(FindCondition(conditions, type), "status") == status) keys.push_back(key);
  }
  if (Bool(node, "spec.unschedulable")) keys.push_back(kTaintUnschedulable);
  return keys;
}

bool IsStateTaintKey(std::string_view key) {
  return key == kTaintUnschedulable ||
         std::ranges::any_of(kConditionTaints, [&](const auto& row) { return row.key == key; });
}

bool ToleratesTaint(const Json& pod, const Json& taint) {
  const Json& tolerations = Array(pod, "spec.tolerations");
  return std::any_of(tolerations.begin(), tolerations.end(),
                     [&](const Json& toleration) { return Tolerates(toleration, taint); });
}

}  // namespace pintle::client::controllers
