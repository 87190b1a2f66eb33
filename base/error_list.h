// Several errors in one status, for validation that goes on after the first. The status is the
// first error, so a caller that passes it on or prints it needs to know nothing of the others.
//
// Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "base/advice.h"

namespace pintle::base {

inline constexpr size_t kMaxListedErrors = 100;

inline std::string ErrorPayloadName(size_t index, const char* part) {
  return "pintle/error/" + std::to_string(index) + "/" + part;
}

// Each with its message and its advice, in the order in which they were added.
inline std::vector<absl::Status> ErrorsOf(const absl::Status& list) {
  std::vector<absl::Status> errors;
  if (list.ok()) return errors;
  errors.push_back(WithAdvice({list.code(), list.message()}, AdviceOf(list)));
  while (const auto message = list.GetPayload(ErrorPayloadName(errors.size(), "message"))) {
    const auto advice = list.GetPayload(ErrorPayloadName(errors.size(), "advice"));
    errors.push_back(WithAdvice({list.code(), std::string(*message)}, std::string(*advice)));
  }
  return errors;
}

// Adds all errors of `more`, except those that `list` has already.
inline void AddErrors(absl::Status& list, const absl::Status& more) {
  if (list.ok()) return list.Update(more);
  for (const absl::Status& error : ErrorsOf(more)) {
    const std::vector<absl::Status> known = ErrorsOf(list);
    bool is_new = known.size() < kMaxListedErrors;
    for (const absl::Status& each : known)
      is_new = is_new && (each.message() != error.message() || AdviceOf(each) != AdviceOf(error));
    if (!is_new) continue;
    list.SetPayload(ErrorPayloadName(known.size(), "message"), absl::Cord(error.message()));
    list.SetPayload(ErrorPayloadName(known.size(), "advice"), absl::Cord(AdviceOf(error)));
  }
}

// The same errors, with another code and with `prefix` before each message.
inline absl::Status RewordErrors(const absl::Status& list, absl::StatusCode code,
                                 const std::string& prefix) {
  absl::Status reworded;
  for (const absl::Status& error : ErrorsOf(list))
    AddErrors(reworded, WithAdvice({code, prefix + std::string(error.message())}, AdviceOf(error)));
  return reworded;
}

}  // namespace pintle::base
