#include <csignal>
#include <string>
#include <thread>
#include <vector>

#include "base/status_macros.h"
#include "server/cli/command/functions.h"
#include "server/cli/envtest/apiserver_program.h"
#include "server/cli/envtest/assets.h"
#include "server/cli/envtest/etcd_program.h"
#include "server/kube/kube_face.h"
#include "server/process/logging/logging.h"

namespace pintle::server::cli {
namespace {

// Test suites wait for every start, so the API's tables are built while the store opens.
absl::StatusOr<int> RunPreloadedApiServer(const std::vector<std::string>& flags) {
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before);  // signals are for the main thread
  const std::jthread preload(kube::KubeFace::Preload);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return envtest::RunApiServer(flags);
}

}  // namespace

absl::Status EnvtestCommand(CLI::App& app, Context& context) {
  const std::string program = context.arguments.empty() ? "" : context.arguments[0];
  if (program == "etcd" || program == "kube-apiserver") {  // from the scripts in the directory
    OpenEarlyLog(LogReader::kMachine);
    const auto run = program == "etcd" ? envtest::RunEtcd : RunPreloadedApiServer;
    PINTLE_ASSIGN_OR_RETURN(context.exit_status,
                            run({context.arguments.begin() + 1, context.arguments.end()}));
    return absl::OkStatus();
  }
  std::string directory;
  AddOption(app, "--dir DIR", directory,
            "Output directory (default: under $XDG_CACHE_HOME/pintle or ~/.cache/pintle)");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const std::string written, envtest::WriteAssets(directory));
  return PrintResult("directory", written + "\n");
}

}  // namespace pintle::server::cli
