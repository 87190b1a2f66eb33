// pintle: a member (etcd's command line), or a command.
#include "server/cli/run.h"

int main(int argc, char** argv) {
  namespace cli = pintle::server::cli;
  return cli::RunCommandLine(cli::TakeArguments({argv + 1, argv + argc}));
}
