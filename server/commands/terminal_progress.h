// A progress bar on the standard error, if that is a terminal.
#pragma once

#include "server/backup/progress.h"

namespace pintle::server::commands {

backup::Progress TerminalProgress();

}  // namespace pintle::server::commands
