// `pintle undo`: restores a namespace, an object or keys into the running cluster.
#pragma once

namespace pintle::server::cli {

int UndoMain(int argc, char** argv);

}  // namespace pintle::server::cli
