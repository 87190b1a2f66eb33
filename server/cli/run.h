// The command line of `pintle`: a command of the table, or a member's flags.
#pragma once

#include <span>
#include <string>
#include <vector>

namespace pintle::server::cli {

// Copies main's arguments, and overwrites join tokens in the originals, which the process list
// shows.
std::vector<std::string> TakeArguments(std::span<char*> words);

// Without the program's name. Returns the exit status. Main thread, before any other exists.
int RunCommandLine(std::vector<std::string> arguments);

}  // namespace pintle::server::cli
