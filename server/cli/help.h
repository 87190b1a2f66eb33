// Help texts. Flags have the format of the member's, which deploy/install/manual.py reads.
#pragma once

#include <string>
#include <vector>

#include "server/cli/commands.h"

namespace pintle::server::cli {

std::vector<Command> SubcommandsOf(const Command& command);
// `pintle help`.
std::string Overview();
// `app` has the command's flags.
std::string HelpOf(const Command& command, const CLI::App& app);

}  // namespace pintle::server::cli
