// The command `pintle salvage` (server/cli/salvage/salvage.h). Exit status: 0 nothing is lost, 1
// failure, 2 usage error, 3 the backup is written, but something is lost.
#pragma once

namespace pintle::server::cli {

// argv[0] is the command's name.
int SalvageMain(int argc, char** argv);

}  // namespace pintle::server::cli
