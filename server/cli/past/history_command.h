// `pintle history`: the past versions of an object or a key.
#pragma once

namespace pintle::server::cli {

int HistoryMain(int argc, char** argv);

}  // namespace pintle::server::cli
