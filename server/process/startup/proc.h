// Reads /proc. What cannot be read is empty, since a process may exit at any time.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

namespace pintle::server {

std::string ProcPath(pid_t pid, const char* name);
std::string ProcText(pid_t pid, const char* name);
// For cmdline and environ.
std::vector<std::string> ProcList(pid_t pid, const char* name);
std::string LinkTarget(const std::string& path);
// The entries of a directory whose names are numbers.
std::vector<int> NumbersIn(const std::string& directory);

// A directory, named in the same way in all mount namespaces.
struct DevicePath {
  std::string device;  // "8:1"
  std::string path;    // from the root of that file system; ends in a slash

  bool operator==(const DevicePath&) const = default;
};
struct Mount {
  DevicePath source;
  std::string point;  // as the process sees it; ends in a slash
};
std::vector<Mount> MountsOf(pid_t pid);
// Where the process finds `path`, which is absolute and has no links. Touches no file system.
std::optional<DevicePath> DevicePathOf(pid_t pid, const std::string& path);

}  // namespace pintle::server
