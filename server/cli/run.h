// The command line of `pintle`: a command of the table, or a member's flags.
#pragma once

#include <string>
#include <vector>

namespace pintle::server::cli {

// Without the program's name. Returns the exit status. Main thread, before any other exists.
int RunCommandLine(std::vector<std::string> arguments);

}  // namespace pintle::server::cli
