// Where a process on the host finds the files that a pod's container sees in its hostPath volumes.
// Pure; any thread.
#pragma once

#include <map>
#include <string>

namespace pintle::inline object {

// The host's path of each directory or file that is mounted in the container.
using HostPaths = std::map<std::string, std::string>;

inline std::string PathOnHost(const HostPaths& host_paths, const std::string& path) {
  std::string found = path;
  for (const auto& [inside, outside] : host_paths) {  // a longer prefix comes later
    if ((path + "/").starts_with(inside + "/")) found = outside + path.substr(inside.size());
  }
  return found;
}

}  // namespace pintle::inline object
