// The command `pintle envtest`, and the two programs behind the directory that it prints:
// `pintle envtest etcd` and `pintle envtest kube-apiserver` (docs/controllers.md).
//
// Main thread, before any other exists. Exit status: 0 done, 1 failed, 2 usage.
#pragma once

#include "server/cli/envtest/serve.h"

namespace pintle::server::cli {

// argv[0] is the command's name.
int EnvtestMain(int argc, char** argv, envtest::ServeFunction serve);

}  // namespace pintle::server::cli
