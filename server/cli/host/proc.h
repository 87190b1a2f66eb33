// Reads /proc. What cannot be read is empty, since a process may exit at any time.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

namespace pintle::server::cli {

std::string ProcPath(pid_t pid, const char* name);
std::string ProcText(pid_t pid, const char* name);
// For cmdline and environ.
std::vector<std::string> ProcList(pid_t pid, const char* name);
std::string LinkTarget(const std::string& path);
// The entries of a directory whose names are numbers.
std::vector<int> NumbersIn(const std::string& directory);

}  // namespace pintle::server::cli
