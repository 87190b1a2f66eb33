// The command `pintle downgrade` (server/conversion/conversion.h). Exit status: 0 success, 1
// failure, 2 usage error.
#pragma once

namespace pintle::server::cli {

// argv[0] is the command's name.
int DowngradeMain(int argc, char** argv);

}  // namespace pintle::server::cli
