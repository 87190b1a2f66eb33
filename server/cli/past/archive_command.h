// `pintle archive list`, `verify`, `export` and `serve`.
#pragma once

namespace pintle::server::cli {

int ArchiveMain(int argc, char** argv);

}  // namespace pintle::server::cli
