#include "client/controllers/nodelifecycle/node_health.h"

#include <algorithm>
#include <set>
#include <utility>

#include "client/controllers/framework/pod_util.h"
#include "client/controllers/framework/taints.h"

namespace pintle::client::controllers {
namespace {

constexpr int64_t kAdmissionTolerationSeconds = 300;
constexpr const char* kHeartbeatConditions[] = {"Ready", "MemoryPressure", "DiskPressure",
                                                "PIDPressure"};

bool IsHealthTaint(const Json& taint) {
  const std::string_view key = Str(taint, "key");
  return key == kTaintUnreachable || key == kTaintNotReady;
}

// How long the pod tolerates one NoExecute taint.
absl::Duration Tolerated(const Json& pod, const Json& taint, absl::Duration default_toleration) {
  absl::Duration longest = -absl::InfiniteDuration();
  for (const Json& toleration : Array(pod, "spec.tolerations")) {
    if (!Tolerates(toleration, taint)) continue;
    const Json& seconds = At(toleration, "tolerationSeconds");
    absl::Duration stay = absl::InfiniteDuration();
    if (seconds.is_number_integer()) stay = absl::Seconds(seconds.get<int64_t>());
    if (IsHealthTaint(taint) && stay == absl::Seconds(kAdmissionTolerationSeconds)) {
      stay = default_toleration;
    }
    longest = std::max(longest, stay);
  }
  if (longest == -absl::InfiniteDuration()) {
    return IsHealthTaint(taint) ? default_toleration : absl::ZeroDuration();
  }
  return longest;
}

}  // namespace

std::optional<Json> ConditionsWhenSilent(const Json& node, absl::Time now) {
  Json conditions = Array(node, "status.conditions");
  bool changed = false;
  for (const char* type : kHeartbeatConditions) {
    if (Str(FindCondition(conditions, type), "status") == "Unknown") continue;
    changed = true;
    bool found = false;
    for (Json& condition : conditions) {
      if (Str(condition, "type") != type) continue;
      found = true;
      condition["status"] = "Unknown";
      condition["reason"] = "NodeStatusUnknown";
      condition["message"] = "Kubelet stopped posting node status.";
      condition["lastTransitionTime"] = Rfc3339(now);
    }
    if (found) continue;
    conditions.push_back({{"type", type},
                          {"status", "Unknown"},
                          {"reason", "NodeStatusNeverUpdated"},
                          {"message", "Kubelet never posted node status."},
                          {"lastHeartbeatTime", Rfc3339(now)},
                          {"lastTransitionTime", Rfc3339(now)}});
  }
  if (!changed) return std::nullopt;
  return conditions;
}

bool HasEvictionTaint(const Json& node) {
  const Json& taints = Array(node, "spec.taints");
  return std::any_of(taints.begin(), taints.end(), [](const Json& taint) {
    return IsHealthTaint(taint) && Str(taint, "effect") == "NoExecute";
  });
}

std::optional<Json> TaintsFor(const Json& node, Evictions evictions, absl::Time now) {
  const bool evicts = evictions == Evictions::kAllowed ||
                      (evictions == Evictions::kDeferred && HasEvictionTaint(node));
  std::set<std::pair<std::string_view, std::string_view>> missing;  // key and effect
  for (const std::string_view key : StateTaintKeys(node)) {
    missing.emplace(key, "NoSchedule");
    if (evicts && (key == kTaintUnreachable || key == kTaintNotReady))
      missing.emplace(key, "NoExecute");
  }
  const Json& current = Array(node, "spec.taints");
  Json taints = Json::array();
  for (const Json& taint : current) {
    const std::string_view key = Str(taint, "key");
    const std::string_view effect = Str(taint, "effect");
    const bool ours = effect == "NoSchedule" ? IsStateTaintKey(key)
                                             : effect == "NoExecute" && IsHealthTaint(taint);
    if (!ours || missing.erase({key, effect}) > 0) taints.push_back(taint);
  }
  if (missing.empty() && taints.size() == current.size()) return std::nullopt;
  for (const auto& [key, effect] : missing) {
    taints.push_back({{"key", key}, {"effect", effect}, {"timeAdded", Rfc3339(now)}});
  }
  return taints;
}

TaintTimes NoExecuteTimes(const Json& node, const TaintTimes& known, absl::Time now) {
  TaintTimes times;
  for (const Json& taint : Array(node, "spec.taints")) {
    if (Str(taint, "effect") != "NoExecute") continue;
    const std::string key(Str(taint, "key"));
    times[key] =
        ParseTime(Str(taint, "timeAdded")).value_or(known.contains(key) ? known.at(key) : now);
  }
  return times;
}

absl::Time EvictionTime(const Json& pod, const Json& node, const TaintTimes& times,
                        absl::Duration default_toleration) {
  const Json& scheduled = FindCondition(At(pod, "status.conditions"), "PodScheduled");
  const absl::Time arrived =
      ParseTime(Str(scheduled, "lastTransitionTime")).value_or(CreationTime(pod));
  absl::Time earliest = absl::InfiniteFuture();
  for (const Json& taint : Array(node, "spec.taints")) {
    if (Str(taint, "effect") != "NoExecute") continue;
    const absl::Duration stay = Tolerated(pod, taint, default_toleration);
    if (stay <= absl::ZeroDuration()) return absl::InfinitePast();
    earliest =
        std::min(earliest, std::max(times.at(std::string(Str(taint, "key"))), arrived) + stay);
  }
  return earliest;
}

}  // namespace pintle::client::controllers
