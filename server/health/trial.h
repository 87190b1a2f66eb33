// Trial: the result of a request that `pintle status` has sent as a client.
#pragma once

#include <cstdint>
#include <string>

namespace pintle::server::health {

struct Trial {
  enum class Outcome : uint8_t {
    kPassed,
    kFailed,
    kDenied,      // not tried: the command lacks a login or a certificate
    kNoOwnRoute,  // not tried: from here, the URL does not lead to that member
  };

  Outcome outcome = Outcome::kPassed;
  std::string url{};
  std::string error{};

  bool passed() const { return outcome == Outcome::kPassed; }
  bool failed() const { return outcome == Outcome::kFailed; }
};

}  // namespace pintle::server::health
