// Reads kube-apiserver's arguments from its static pod manifest, or from a file with its command
// line.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::server {

struct ApiServerCommand {
  std::vector<std::string> arguments;
  std::map<std::string, std::string> host_paths{};  // by mount path
};

// `variables`: the member's environment, for what the manifest takes from the kubelet.
absl::StatusOr<ApiServerCommand> ReadApiServerCommand(
    const std::string& path, const std::map<std::string, std::string>& variables);

}  // namespace pintle::server
