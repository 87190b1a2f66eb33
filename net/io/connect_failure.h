// ConnectFailure: says in a status that no request was sent, and why, so that a caller that wants
// to retry or to give advice need not read the message. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/cord.h"

namespace pintle::net {

enum class ConnectFailure : uint8_t {
  kNone,     // the status has another cause, so the request may have arrived
  kRefused,  // nothing listens at the address
  kTls,
  kOther,
};

inline constexpr char kConnectFailureName[] = "pintle/connect-failure";

inline absl::Status WithConnectFailure(absl::Status status, ConnectFailure failure) {
  status.SetPayload(kConnectFailureName, absl::Cord(std::string(1, static_cast<char>(failure))));
  return status;
}

inline ConnectFailure ConnectFailureOf(const absl::Status& status) {
  const auto payload = status.GetPayload(kConnectFailureName);
  return payload.has_value() ? static_cast<ConnectFailure>((*payload)[0]) : ConnectFailure::kNone;
}

}  // namespace pintle::net
