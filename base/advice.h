// Advice: what to do about an error, beside the words in which it is known. Those may be etcd's,
// which people search for and tools compare; what to do is ours to say.
//
// Kept with the status through all that passes it on as it is. Pure; any thread.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/cord.h"

namespace pintle::base {

inline constexpr char kAdviceName[] = "pintle/advice";

// `advice`: "stop it, or choose another port".
inline absl::Status WithAdvice(absl::Status status, const std::string& advice) {
  if (!status.ok()) status.SetPayload(kAdviceName, absl::Cord(advice));
  return status;
}

// FAILED_PRECONDITION, for a command's check that fails.
inline absl::Status Obstacle(const std::string& what, const std::string& advice) {
  return WithAdvice(absl::FailedPreconditionError(what), advice);
}

// Empty: there is none.
inline std::string AdviceOf(const absl::Status& status) {
  const auto advice = status.GetPayload(kAdviceName);
  return advice.has_value() ? std::string(*advice) : std::string();
}

}  // namespace pintle::base
