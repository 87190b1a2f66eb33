// `pintle history`: the past versions of an object or a key.
#pragma once

namespace pintle::server::commands {

int HistoryMain(int argc, char** argv);

}  // namespace pintle::server::commands
