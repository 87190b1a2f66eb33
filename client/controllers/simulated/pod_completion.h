// When and how a simulated pod finishes. Pure.
//
// Pods of Jobs and Helm hook pods succeed after a second; others run until they are deleted. Two
// annotations override that. Container restarts are not simulated, so a pod whose restartPolicy
// would restart its containers keeps running.
#pragma once

#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "client/json.h"

namespace pintle::client::controllers {

inline constexpr std::string_view kRunForAnnotation = "pintle.dev/run-for";      // 5s, or inf
inline constexpr std::string_view kExitCodeAnnotation = "pintle.dev/exit-code";  // 0 to 255

struct PodCompletion {
  absl::Duration after = absl::InfiniteDuration();  // from status.startTime
  int exit_code = 0;
  std::string warning{};  // why the annotations are ignored and the pod keeps running

  bool finishes() const { return after != absl::InfiniteDuration(); }
};

PodCompletion CompletionOf(const Json& pod);

}  // namespace pintle::client::controllers
