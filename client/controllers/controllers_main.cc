#include "client/controllers/controllers_main.h"

#include <cstdio>
#include <string>

#include "CLI/CLI.hpp"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "client/config_file.h"
#include "client/controllers/manager.h"
#include "spdlog/sinks/stdout_sinks.h"
#include "spdlog/spdlog.h"

namespace pintle::client::controllers {
namespace {

constexpr int kUsageError = 2;
constexpr int kMaxSimulatedNodes = 1000;
constexpr const char* kNodeVersion = "v1.33.0-pintle";

constexpr const char* kAbout =
    "Runs Pintle's controllers: deployments, replica sets, scheduling, endpoints of services,\n"
    "disruption budgets, garbage collection, namespaces and the life cycle of nodes. They are\n"
    "clients of the Kubernetes API and need only a kubeconfig or its URLs.\n"
    "Several may run; only the holder of the lease kube-system/pintle-controllers acts.";

struct Flags {
  std::string kubeconfig;
  std::string server;
  std::string controllers = "*";
  ManagerOptions manager;
  std::string log_level = "info";
  net::ClientTlsFlags tls;
  Connection connection;
};

// Durations as Go writes them: 40s, 5m, 1m30s.
void AddDuration(CLI::App& app, const std::string& name, absl::Duration& value,
                 const std::string& help) {
  app.add_option_function<std::string>(
         name,
         [&value, name](const std::string& text) {
           absl::Duration parsed;
           if (!absl::ParseDuration(text, &parsed) || parsed <= absl::ZeroDuration()) {
             throw CLI::ValidationError(
                 name, absl::StrCat("'", text, "' is not a positive duration such as 40s or 5m"));
           }
           value = parsed;
         },
         absl::StrCat(help, " (default ", absl::FormatDuration(value), ")"))
      ->type_name("DURATION");
}

void DefineConnectionFlags(CLI::App& app, Flags& flags) {
  app.add_option("--kubeconfig", flags.kubeconfig,
                 "Kubeconfig file with the server and credentials; the next five flags override it")
      ->type_name("FILE");
  app.add_option("--server", flags.server,
                 "API servers, comma-separated: https://10.0.0.1:6443,https://10.0.0.2:6443; all\n"
                 "members of the cluster, so that the loss of one is survived")
      ->type_name("URL,…");
  app.add_option(
      "--certificate-authority", flags.tls.ca_file,
      "Whom to believe about API servers' certificates, PEM (default: the machine's own\n"
      "authorities); also what pods are told in the ConfigMaps kube-root-ca.crt");
  app.add_option("--client-certificate", flags.tls.cert_file, "To show to them, PEM");
  app.add_option("--client-key", flags.tls.key_file, "Its key, PEM, without a password");
  app.add_flag("--insecure-skip-tls-verify", flags.tls.skip_verify,
               "Believe any certificate (as of --auto-tls)");
}

void DefineFlags(CLI::App& app, Flags& flags) {
  DefineConnectionFlags(app, flags);
  ManagerOptions& manager = flags.manager;
  app.add_option(
         "--controllers", flags.controllers,
         absl::StrCat("Which run: * is all, name that one, -name not that one; empty: none. ",
                      "Known:\n", absl::StrJoin(KnownControllers(), ", "), " (default *)"))
      ->expected(0, 1)  // so that --controllers= is an empty list
      ->type_name("NAME,…");
  app.add_option(
         "--simulated-nodes", manager.simulated_nodes.count,
         "Nodes that this process pretends to be; pods on them run in name only (default 0)")
      ->check(CLI::Range(0, kMaxSimulatedNodes));
  app.add_option("--simulated-node-prefix", manager.simulated_nodes.name_prefix,
                 "Their names are this and a number from 1 (default simulated-node-)");
  app.add_option("--leader-elect", manager.leader_elect,
                 "Act only while holding the lease (default true)");
  AddDuration(app, "--leader-elect-lease-duration", manager.election.lease_duration,
              "How long others wait for a silent leader");
  AddDuration(app, "--leader-elect-renew-deadline", manager.election.renew_deadline,
              "How long the leader tries to renew before it stops acting");
  AddDuration(app, "--leader-elect-retry-period", manager.election.retry_period,
              "Between two attempts to take or renew the lease");
  AddDuration(app, "--node-monitor-period", manager.node_lifecycle.monitor_period,
              "Between two looks at the nodes' heartbeats");
  AddDuration(app, "--node-monitor-grace-period", manager.node_lifecycle.monitor_grace_period,
              "Silence after which a node is taken for dead");
  AddDuration(app, "--pod-eviction-timeout", manager.node_lifecycle.pod_eviction_timeout,
              "How long pods that do not say otherwise stay on a dead node");
  app.add_option("--node-eviction-rate", manager.node_lifecycle.eviction.nodes_per_second,
                 "Failed nodes per second and zone whose pods start to be evicted (default 0.1)")
      ->check(CLI::NonNegativeNumber);
  app.add_option("--unhealthy-zone-threshold", manager.node_lifecycle.eviction.unhealthy_threshold,
                 "Share of nodes that are not Ready at which evictions stop (default 0.55)")
      ->check(CLI::PositiveNumber);
  app.add_option("--kube-api-qps", manager.client.qps,
                 "Requests per second, sustained (default 50)")
      ->check(CLI::PositiveNumber);
  app.add_option("--kube-api-burst", manager.client.burst, "Requests at once (default 100)")
      ->check(CLI::PositiveNumber);
  app.add_option("--log-level", flags.log_level, "debug, info, warn or error (default info)")
      ->check(CLI::IsMember({"debug", "info", "warn", "error"}));
}

// The kubeconfig, with the connection flags on top.
absl::StatusOr<ClusterConfig> ConfigOf(const Flags& flags) {
  ClusterConfig config;
  if (!flags.kubeconfig.empty()) {
    PINTLE_ASSIGN_OR_RETURN(config, LoadKubeconfig({flags.kubeconfig}));
  }
  if (!flags.server.empty()) config.servers = {flags.server};
  const net::ClientTlsFlags& tls = flags.tls;
  if (tls.skip_verify || !tls.ca_file.empty()) {
    config.insecure_skip_tls_verify = tls.skip_verify;
    config.certificate_authority = {.file = tls.skip_verify ? "" : tls.ca_file};
  }
  if (!tls.cert_file.empty()) config.client_certificate = {.file = tls.cert_file};
  if (!tls.key_file.empty()) config.client_key = {.file = tls.key_file};
  return config;
}

absl::Status ResolveConnection(Flags& flags) {
  PINTLE_ASSIGN_OR_RETURN(const ClusterConfig config, ConfigOf(flags));
  PINTLE_ASSIGN_OR_RETURN(flags.connection, Connect(config));
  const Pem ca =
      flags.tls.ca_file.empty() ? config.certificate_authority : Pem{.file = flags.tls.ca_file};
  flags.manager.root_certificates = ca.data;
  if (ca.data.empty() && !ca.file.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const std::string pem, ReadConfigFile(ca.file));
    flags.manager.root_certificates = pem + "\n";
  }
  return absl::OkStatus();
}

std::string Validate(Flags& flags) {
  if (flags.server.empty() && flags.kubeconfig.empty())
    return "--kubeconfig or --server is required";
  if (const absl::Status status = ResolveConnection(flags); !status.ok()) {
    return std::string(status.message());
  }
  flags.manager.controllers = absl::StrSplit(flags.controllers, ',', absl::SkipEmpty());
  if (std::string wrong = CheckChoice(flags.manager.controllers); !wrong.empty()) return wrong;
  const LeaderElectionOptions& election = flags.manager.election;
  if (election.lease_duration <= election.renew_deadline) {
    return "--leader-elect-lease-duration must be longer than --leader-elect-renew-deadline";
  }
  if (election.renew_deadline <= election.retry_period * 1.2) {
    return "--leader-elect-renew-deadline must be longer than 1.2 times "
           "--leader-elect-retry-period";
  }
  if (election.lease_duration < absl::Seconds(1)) {
    return "--leader-elect-lease-duration must be at least 1s";
  }
  return {};
}

void Run(const Flags& flags) {
  ManagerOptions options = flags.manager;
  options.client.user_agent = "pintle-controllers";
  options.simulated_nodes.version = kNodeVersion;
  RunUntilSignal(flags.connection, [&](Loop& loop, Transport& transport, EndpointSet& endpoints) {
    options.election.identity = UniqueIdentity(loop);
    return std::make_unique<Manager>(loop, transport, endpoints, options);
  });
}

}  // namespace

int ControllersMain(int argc, char** argv) {
  Flags flags;
  CLI::App app(kAbout, "pintle controllers");
  app.get_formatter()->column_width(42);
  DefineFlags(app, flags);
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForHelp& help) {
    return app.exit(help);
  } catch (const CLI::ParseError& error) {
    std::fprintf(stderr, "pintle controllers: %s (see pintle controllers --help)\n", error.what());
    return kUsageError;
  }
  if (const std::string error = Validate(flags); !error.empty()) {
    std::fprintf(stderr, "pintle controllers: %s (see pintle controllers --help)\n", error.c_str());
    return kUsageError;
  }
  spdlog::set_default_logger(spdlog::stderr_logger_mt("controllers"));
  spdlog::set_level(spdlog::level::from_str(flags.log_level));
  spdlog::flush_on(spdlog::level::info);

  spdlog::info("controllers for {} API server(s), {} simulated node(s)",
               flags.connection.endpoints.size(), flags.manager.simulated_nodes.count);
  Run(flags);
  return 0;
}

}  // namespace pintle::client::controllers
