// The status of a PodDisruptionBudget: how many of its pods are healthy, must be, and may go now.
// Pure. Source: kube-controller-manager, pkg/controller/disruption.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "client/json.h"

namespace pintle::client::controllers {

// An eviction that was granted counts as a pod that goes for so long, seen or not.
inline constexpr absl::Duration kDisruptionTimeout = absl::Minutes(2);

// What decides how many pods there are to be: a ReplicaSet, or the Deployment above it.
struct PodController {
  std::string uid;
  int64_t replicas = 0;
};

struct DisruptionView {
  ObjectPtr budget;
  std::vector<ObjectPtr> pods;  // those that it selects
  // Who is behind that ownerReference of a pod; nullopt: nobody who is known.
  std::function<std::optional<PodController>(const Json& reference)> find_controller;
  absl::Time now;
};

struct DisruptionResult {
  Json status;
  absl::Duration look_again = absl::InfiniteDuration();  // when a granted eviction runs out
};
DisruptionResult DisruptionStatus(const DisruptionView& view);

}  // namespace pintle::client::controllers
