#include "server/cli/envtest/envtest_command.h"

#include <CLI/CLI.hpp>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/cli/command/parse_tool.h"
#include "server/cli/envtest/apiserver_program.h"
#include "server/cli/envtest/assets.h"
#include "server/cli/envtest/etcd_program.h"

namespace pintle::server::cli {
namespace {

constexpr char kDescription[] =
    "Prints a directory with the programs etcd and kube-apiserver for controller-runtime's\n"
    "envtest, both backed by this binary:\n"
    "\n"
    "    KUBEBUILDER_ASSETS=$(pintle envtest) go test ./...\n"
    "\n"
    "With the environment variable PINTLE_ENVTEST_CONTROLLERS=true the tests also get garbage\n"
    "collection, namespace deletion, and Deployments that become ready on a simulated node.";

int PrintAssetsDirectory(int argc, char** argv) {
  CLI::App app(kDescription, "pintle envtest");
  std::string directory;
  app.add_option("--dir", directory,
                 "Output directory (default: under $XDG_CACHE_HOME/pintle or ~/.cache/pintle)");
  if (const std::optional<int> ended = ParseTool(app, argc, argv)) return *ended;
  const absl::StatusOr<std::string> written = envtest::WriteAssets(directory);
  if (!written.ok()) {
    std::cerr << "pintle envtest: " << written.status().message() << '\n';
    return 1;
  }
  std::cout << *written << '\n';
  return 0;
}

}  // namespace

int EnvtestMain(int argc, char** argv, envtest::ServeFunction serve) {
  const std::string_view program = argc > 1 ? argv[1] : "";
  if (program != "etcd" && program != "kube-apiserver") return PrintAssetsDirectory(argc, argv);
  const std::vector<std::string> arguments(argv + 2, argv + argc);
  const absl::StatusOr<int> exit_status = program == "etcd"
                                              ? envtest::RunEtcd(arguments, serve)
                                              : envtest::RunApiServer(arguments, serve);
  if (exit_status.ok()) return *exit_status;
  std::cerr << program << " (pintle envtest): " << exit_status.status().message() << '\n';
  return absl::IsInvalidArgument(exit_status.status()) ? kExitUsage : 1;
}

}  // namespace pintle::server::cli
