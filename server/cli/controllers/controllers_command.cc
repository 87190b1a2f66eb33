#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/human_units.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "client/config_file.h"
#include "client/controllers/manager.h"
#include "object/release.h"
#include "server/cli/command/functions.h"
#include "spdlog/sinks/stdout_sinks.h"
#include "spdlog/spdlog.h"

namespace pintle::server::cli {
namespace {

constexpr int kMaxSimulatedNodes = 1000;

struct Flags {
  std::string kubeconfig;
  std::string server;
  std::string controllers = "*";
  client::controllers::ManagerOptions manager;
  std::string log_level = "info";
  net::ClientTlsFlags tls;
  client::Connection connection;
  client::StatusAddresses addresses;
};

void AddDuration(CLI::App& app, const std::string& name, absl::Duration& value,
                 const std::string& help) {
  app.add_option_function<std::string>(
         name,
         [&value, name](const std::string& text) {
           const absl::Duration parsed =
               base::ParseDurationWithDays(text).value_or(absl::ZeroDuration());
           if (parsed <= absl::ZeroDuration()) {
             throw CLI::ValidationError(
                 name, absl::StrCat("'", text, "' is not a positive duration such as 40s or 5m"));
           }
           value = parsed;
         },
         absl::StrCat(help, " (default ", absl::FormatDuration(value), ")"))
      ->type_name("DURATION");
}

void DefineConnectionFlags(CLI::App& app, Flags& flags) {
  AddOption(app, "--kubeconfig FILE", flags.kubeconfig,
            "Kubeconfig file with the server and credentials; flags override it");
  AddOption(app, "--server URL,…", flags.server,
            "API server URLs, comma-separated: https://10.0.0.1:6443,https://10.0.0.2:6443; list "
            "all members for failover");
  AddOption(app, "--certificate-authority FILE", flags.tls.ca_file,
            "CA bundle for verifying the API servers (PEM, default: system roots); also "
            "published to pods in the kube-root-ca.crt ConfigMaps");
  AddOption(app, "--client-certificate FILE", flags.tls.cert_file, "Client certificate file (PEM)");
  AddOption(app, "--client-key FILE", flags.tls.key_file,
            "Client private key file (PEM, unencrypted)");
  app.add_flag("--insecure-skip-tls-verify", flags.tls.skip_verify,
               "Do not verify the API servers' certificates (for example with --auto-tls)");
}

void DefineFlags(CLI::App& app, Flags& flags) {
  DefineConnectionFlags(app, flags);
  client::controllers::ManagerOptions& manager = flags.manager;
  AddOption(app, "--controllers NAME,…", flags.controllers,
            absl::StrCat("Controllers to run: * enables all, name enables one, -name disables "
                         "one; empty: none. ",
                         "Known: ", absl::StrJoin(client::controllers::KnownControllers(), ", "),
                         " (default *)"))
      ->expected(0, 1);  // so that --controllers= is an empty list
  AddOption(app, "--simulated-nodes N", manager.simulated_nodes.count,
            "Number of simulated nodes; their pods run no containers (default 0)")
      ->check(CLI::Range(0, kMaxSimulatedNodes));
  AddOption(
      app, "--simulated-node-prefix PREFIX", manager.simulated_nodes.name_prefix,
      "Name prefix of simulated nodes, followed by a number from 1 (default simulated-node-)");
  AddOption(app, "--leader-elect true|false", manager.leader_elect,
            "Use leader election: run only while holding the Lease (default true)");
  AddDuration(app, "--leader-elect-lease-duration", manager.election.lease_duration,
              "Time that candidates wait after the last renewal before taking the Lease");
  AddDuration(app, "--leader-elect-renew-deadline", manager.election.renew_deadline,
              "Time that the leader retries renewing the Lease before it stops leading");
  AddDuration(app, "--leader-elect-retry-period", manager.election.retry_period,
              "Interval between attempts to acquire or renew the Lease");
  AddDuration(app, "--node-monitor-period", manager.node_lifecycle.monitor_period,
              "Interval between checks of node heartbeats");
  AddDuration(app, "--node-monitor-grace-period", manager.node_lifecycle.monitor_grace_period,
              "Time without a heartbeat after which a node is marked unhealthy");
  AddDuration(app, "--pod-eviction-timeout", manager.node_lifecycle.pod_eviction_timeout,
              "Time before pods without a matching toleration are evicted from a failed node");
  AddOption(app, "--node-eviction-rate NUMBER", manager.node_lifecycle.eviction.nodes_per_second,
            "Failed nodes per second, per zone, on which pod eviction starts (default 0.1)")
      ->check(CLI::NonNegativeNumber);
  AddOption(app, "--unhealthy-zone-threshold NUMBER",
            manager.node_lifecycle.eviction.unhealthy_threshold,
            "Fraction of not-Ready nodes at which evictions stop (default 0.55)")
      ->check(CLI::PositiveNumber);
  AddOption(app, "--kube-api-qps NUMBER", manager.client.qps,
            "Sustained request rate to the API server, per second (default 50)")
      ->check(CLI::PositiveNumber);
  AddOption(app, "--kube-api-burst N", manager.client.burst,
            "Maximum burst of requests to the API server (default 100)")
      ->check(CLI::PositiveNumber);
  AddOption(app, "--health-probe-bind-address ADDRESS", flags.addresses.health_probe,
            "Address for /healthz and /readyz, such as :8081 (default 0: none)");
  AddOption(app, "--metrics-bind-address ADDRESS", flags.addresses.metrics,
            "Address for /metrics, without TLS or authentication (default 0: none)");
  AddOption(app, "--log-level debug|info|warn|error", flags.log_level,
            "Log level: debug, info, warn or error (default info)")
      ->check(CLI::IsMember({"debug", "info", "warn", "error"}));
}

// The kubeconfig, with the connection flags on top.
absl::StatusOr<client::ClusterConfig> ClusterConfigOf(const Flags& flags) {
  client::ClusterConfig config;
  if (!flags.kubeconfig.empty()) {
    PINTLE_ASSIGN_OR_RETURN(config, client::LoadKubeconfig({flags.kubeconfig}));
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
  PINTLE_ASSIGN_OR_RETURN(const client::ClusterConfig config, ClusterConfigOf(flags));
  PINTLE_ASSIGN_OR_RETURN(flags.connection, client::Connect(config));
  const client::Pem ca = flags.tls.ca_file.empty() ? config.certificate_authority
                                                   : client::Pem{.file = flags.tls.ca_file};
  flags.manager.root_certificates = ca.data;
  if (ca.data.empty() && !ca.file.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const std::string pem, client::ReadConfigFile(ca.file));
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
  if (std::string wrong = client::controllers::CheckChoice(flags.manager.controllers);
      !wrong.empty())
    return wrong;
  const client::LeaderElectionOptions& election = flags.manager.election;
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

absl::Status Run(const Flags& flags) {
  client::controllers::ManagerOptions options = flags.manager;
  options.client.user_agent = "pintle-controllers";
  options.simulated_nodes.version = KubernetesVersion() + "-pintle";
  return client::RunUntilSignal(
      flags.connection, flags.addresses,
      [&](client::Loop& loop, client::Transport& transport, client::EndpointSet& endpoints) {
        options.election.identity = client::UniqueIdentity(loop);
        return std::make_unique<client::controllers::Manager>(loop, transport, endpoints, options);
      });
}

}  // namespace

absl::Status ControllersCommand(CLI::App& app, Context& context) {
  Flags flags;
  DefineFlags(app, flags);
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  if (const std::string error = Validate(flags); !error.empty()) return context.UsageError(error);
  spdlog::set_default_logger(spdlog::stderr_logger_mt("controllers"));
  spdlog::set_level(spdlog::level::from_str(flags.log_level));
  spdlog::flush_on(spdlog::level::info);

  base::LogInfo("starting controllers with {} API server(s) and {} simulated node(s)",
                flags.connection.endpoints.size(), flags.manager.simulated_nodes.count);
  return Run(flags);
}

}  // namespace pintle::server::cli
