// pintle join-command: prepares a cluster for `kubeadm join`, and prints that command.
#pragma once

namespace pintle::server::cli {

// `argv[0]` is the verb. Returns the exit status.
int JoinCommandMain(int argc, char** argv);

}  // namespace pintle::server::cli
