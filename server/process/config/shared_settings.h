// The settings that should be the same on all members of a cluster, by flag name. The values hold
// no secrets, and no paths, which may differ between machines.
#pragma once

#include <map>
#include <string>

#include "server/process/config/config.h"

namespace pintle::server {

// Those of the Kubernetes API are left out unless the member serves it.
std::map<std::string, std::string> SharedSettings(const Config& config);

}  // namespace pintle::server
