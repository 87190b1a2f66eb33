// pintle-fleet: plays kubelets, a controller and informers against a Kubernetes API server.
#include <sys/resource.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <sstream>
#include <string>

#include "base/small_file.h"
#include "base/status_macros.h"
#include "bench/kubelets/phases.h"
#include "net/server.h"
#include "net/tls/handshake_queue.h"

namespace pintle::bench {
namespace {

constexpr int kLoadConcurrency = 128;
constexpr char kUsage[] =
    "pintle-fleet: plays kubelets, a controller and informers against a Kubernetes API server.\n"
    "bench/fleet and bench/apiserver run it. It reads commands from standard input and prints one\n"
    "line of JSON for each, after a first line that says it is ready:\n"
    "\n"
    "  add WHAT [CONCURRENCY]              load the cluster, in this order: namespaces, roles,\n"
    "                                      apps, nodes, pods, tokens, watches\n"
    "  stop watches                        until they are added again\n"
    "  steady [SECONDS]                    the fleet's usual requests, on schedule; without\n"
    "                                      SECONDS, until an empty line\n"
    "  burst OPERATION SECONDS MAX_COUNT   lease, node-status, pod-status, pod-create,\n"
    "                                      list-node, list-label or list-page, at full speed";

absl::StatusOr<std::string> Execute(const std::string& line, const SteadyLoad& load,
                                    Phases& phases) {
  std::istringstream words(line);
  std::string command;
  std::string what;
  double seconds = 0;
  int64_t count = 0;
  words >> command;
  if (command == "add" && words >> what) {
    int concurrency = 0;
    return phases.Add(what, words >> concurrency ? concurrency : kLoadConcurrency);
  }
  if (line == "stop watches") return phases.StopWatches();
  const auto read_line = [&what] { std::getline(std::cin, what); };
  if (line == "steady") return phases.Steady(load, absl::InfiniteDuration(), read_line);
  if (command == "steady" && words >> seconds) {
    return phases.Steady(load, absl::Seconds(seconds), read_line);
  }
  if (command == "burst" && words >> what >> seconds >> count) {
    return phases.Burst(what, absl::Seconds(seconds), count);
  }
  return absl::InvalidArgumentError("invalid command: " + line);
}

absl::Status Serve(Fleet& fleet, Phases& phases, const SteadyLoad& load) {
  PINTLE_RETURN_IF_ERROR(fleet.IssueCertificates());
  std::puts("{}");
  std::fflush(stdout);
  for (std::string line; std::getline(std::cin, line);) {
    PINTLE_ASSIGN_OR_RETURN(const std::string result, Execute(line, load, phases));
    std::puts(result.c_str());
    std::fflush(stdout);
  }
  return absl::OkStatus();
}

[[noreturn]] void Exit(const absl::Status& status) {
  if (!status.ok()) std::cerr << "pintle-fleet: " << status.message() << '\n';
  std::_Exit(status.ok() ? 0 : 1);  // the kernel closes thousands of connections faster
}

int FleetMain(int argc, char** argv) {
  FleetOptions options;
  SteadyLoad load;
  std::string servers;
  std::string ca_file;
  std::string ca_key_file;
  double timeout = 60;
  CLI::App app(kUsage, "pintle-fleet");
  app.option_defaults()->always_capture_default();
  app.add_option("--servers", servers, "API server URLs, comma separated")->required();
  app.add_option("--client-ca-file", ca_file, "CA that signs the client certificates")
      ->required()
      ->check(CLI::ExistingFile);
  app.add_option("--client-ca-key-file", ca_key_file)->required()->check(CLI::ExistingFile);
  app.add_option("--directory", options.directory, "for the client certificates")
      ->required()
      ->check(CLI::ExistingDirectory);
  app.add_option("--nodes", options.nodes)->check(CLI::Range(1, 99'999));
  app.add_option("--pods-per-node", options.pods_per_node)->check(CLI::Range(1, 1000));
  app.add_option("--extra-variables", options.extra_variables, "in each pod")
      ->check(CLI::Range(0, 1000));
  app.add_option("--informers", options.informers, "on all pods")->check(CLI::Range(0, 100));
  app.add_flag("--full", options.full, "with tokens, Events and the nodes' other watches");
  app.add_option("--services", options.services, "with --full")->check(CLI::Range(1, 10'000));
  app.add_option("--token-uses", load.token_uses, "per second")->check(CLI::Range(0.0, 1e5));
  app.add_option("--slice-changes", load.slice_changes, "per second")->check(CLI::Range(0.0, 1e5));
  app.add_option("--lease-period", load.lease_period_seconds)->check(CLI::Range(0.1, 3600.0));
  app.add_option("--node-status-period", load.node_status_period_seconds)
      ->check(CLI::Range(0.1, 3600.0));
  app.add_option("--pod-changes", load.pod_changes, "per second")->check(CLI::Range(0.0, 1e5));
  app.add_option("--lists", load.lists, "by node, per second")->check(CLI::Range(0.0, 1e5));
  app.add_option("--timeout", timeout, "seconds without progress")->check(CLI::PositiveNumber);
  CLI11_PARSE(app, argc, argv);
  if (options.nodes * options.pods_per_node < kReplicas) {
    Exit(absl::InvalidArgumentError("at least 30 pods are needed"));
  }
  absl::StatusOr<std::vector<net::Endpoint>> endpoints = net::ParseEndpoints(servers, {});
  if (!endpoints.ok()) Exit(endpoints.status());
  options.servers = *std::move(endpoints);
  options.ca = {.certificate = base::ReadOrEmpty(ca_file), .key = base::ReadOrEmpty(ca_key_file)};

  net::IoThreads threads(2);
  // A real node has its own cores for its handshakes. Here they yield to the requests.
  constexpr int kThisThread = 0, kNice = 10;
  threads.executor(1).Post([] { (void)setpriority(PRIO_PROCESS, kThisThread, kNice); });
  const auto handshakes = std::make_shared<net::HandshakeQueue>(threads.executor(1));
  Fleet fleet({threads.executor(0), *handshakes}, std::move(options));
  Phases phases(threads.executor(0), fleet, absl::Seconds(timeout));
  Exit(Serve(fleet, phases, load));
}

}  // namespace
}  // namespace pintle::bench

int main(int argc, char** argv) { return pintle::bench::FleetMain(argc, argv); }
