// pintle: a member (etcd's command line), or a command.
#include "server/cli/run.h"

int main(int argc, char** argv) {
  return pintle::server::cli::RunCommandLine(std::vector<std::string>(argv + 1, argv + argc));
}
