// `pintle undo`: restores a namespace, an object or keys into the running cluster.
#pragma once

namespace pintle::server::commands {

int UndoMain(int argc, char** argv);

}  // namespace pintle::server::commands
