// The command `pintle rollback` (server/takeover/rollback.h). Exit status: 0 done, 1 failed, 2
// usage.
#pragma once

namespace pintle::server::cli {

// argv[0] is the command's name.
int RollbackMain(int argc, char** argv);

}  // namespace pintle::server::cli
