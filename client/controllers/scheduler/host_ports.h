// The ports that a pod occupies on its node. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/json.h"

namespace pintle::client::controllers {

struct HostPort {
  std::string address;  // empty: every address
  std::string protocol;
  int64_t number = 0;

  friend bool operator==(const HostPort&, const HostPort&) = default;
};

// Of containers and sidecars.
std::vector<HostPort> HostPortsOf(const Json& pod);
bool PortsConflict(const std::vector<HostPort>& some, const std::vector<HostPort>& others);

}  // namespace pintle::client::controllers
