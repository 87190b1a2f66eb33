// The command `pintle inspect` (server/cli/inspect/inspect.h).
#pragma once

namespace pintle::server::cli {

// argv[0] is the command's name. Exit status: 0 intact, 1 corrupt or unreadable, 2 usage error.
int InspectMain(int argc, char** argv);

}  // namespace pintle::server::cli
