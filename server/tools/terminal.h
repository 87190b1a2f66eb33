// What a command shows while it runs, and what the operator can tell it meanwhile.
#pragma once

#include <string>

#include "server/backup/progress.h"

namespace pintle::server::tools {

// A line on the standard output.
void Say(const std::string& text);
// A bar on the standard error, if that is a terminal.
backup::Progress TerminalProgress();

// False only if a person at a terminal does not answer yes. Scripts are not asked.
bool Confirm(const std::string& question);

// From the first call on, a first signal asks for a clean end, and a second ends the process.
bool Interrupted();

}  // namespace pintle::server::tools
