#include "client/exec_plugin.h"

#include <unistd.h>

#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/bounded_json.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "base/subprocess.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "object/times.h"

namespace pintle::client {
namespace {

constexpr std::string_view kExecV1 = "client.authentication.k8s.io/v1";
constexpr std::string_view kExecV1Beta1 = "client.authentication.k8s.io/v1beta1";

absl::Status PluginError(const std::string& text) {
  return absl::UnauthenticatedError("the kubeconfig's exec plugin " + text);
}

absl::StatusOr<bool> IsInteractivePlugin(const Kubeconfig::Exec& plugin) {
  const std::string& mode = plugin.interactive_mode;
  const bool has_terminal = isatty(STDIN_FILENO) != 0;
  if (mode == "Never") return false;
  if (mode == "IfAvailable" || (mode.empty() && plugin.api_version == kExecV1Beta1))
    return has_terminal;
  if (mode != "Always") return PluginError("needs interactiveMode: Never, IfAvailable or Always");
  if (has_terminal) return true;
  return PluginError("cannot support interactive mode: standard input is not a terminal");
}

absl::StatusOr<Json> ClusterInfoOf(const ClusterConfig& cluster) {
  Json info = {{"server", cluster.exec->server_as_written}, {"config", nullptr}};
  if (!cluster.tls_server_name.empty()) info["tls-server-name"] = cluster.tls_server_name;
  if (cluster.insecure_skip_tls_verify) info["insecure-skip-tls-verify"] = true;
  std::string ca = cluster.certificate_authority.data;
  if (ca.empty() && !cluster.certificate_authority.file.empty()) {
    PINTLE_ASSIGN_OR_RETURN(ca, base::ReadSmallFile(cluster.certificate_authority.file));
  }
  if (!ca.empty()) info["certificate-authority-data"] = absl::Base64Escape(ca);
  if (Json extension = base::ParseJson(cluster.exec->cluster_extension); !extension.is_discarded())
    info["config"] = std::move(extension);
  return info;
}

absl::StatusOr<base::Program> ProgramOfPlugin(const ClusterConfig& config) {
  const Kubeconfig::Exec& plugin = *config.exec;
  if (plugin.command.empty()) return PluginError("has no command");
  if (plugin.api_version != kExecV1 && plugin.api_version != kExecV1Beta1)
    return PluginError(
        StrCat("has an invalid apiVersion ", Quoted(plugin.api_version), "; use ", kExecV1));
  base::Program program{.arguments = plugin.arguments};
  program.arguments.insert(program.arguments.begin(), plugin.command);
  // Even without input, it may print a URL at which to log in.
  program.is_interactive = true;
  PINTLE_ASSIGN_OR_RETURN(program.reads_input, IsInteractivePlugin(plugin));
  Json request = {{"apiVersion", plugin.api_version},
                  {"kind", "ExecCredential"},
                  {"spec", {{"interactive", program.reads_input}}}};
  if (plugin.provides_cluster_info) {
    PINTLE_ASSIGN_OR_RETURN(request["spec"]["cluster"], ClusterInfoOf(config));
  }
  std::vector<std::string>& variables = program.environment.emplace(base::ProcessEnvironment());
  variables.insert(variables.end(), plugin.environment.begin(), plugin.environment.end());
  variables.push_back("KUBERNETES_EXEC_INFO=" +
                      request.dump(-1, ' ', false, Json::error_handler_t::replace));
  return program;
}

absl::StatusOr<ExpiringConfig> WithExecCredential(const ClusterConfig& config,
                                                  const std::string& output) {
  const Json response =
      base::ParseJson(Trim(output).starts_with('{') ? output : PluginOutputAsJson(output));
  if (!response.is_object() ||
      (response.contains("kind") && Str(response, "kind") != "ExecCredential"))
    return PluginError("printed no ExecCredential");
  if (Str(response, "apiVersion") != config.exec->api_version)
    return PluginError("returned another apiVersion than " + config.exec->api_version);
  ExpiringConfig result{config};
  ClusterConfig& cluster = result.cluster;
  cluster.token = Str(response, "status.token");
  cluster.client_certificate = {std::string(Str(response, "status.clientCertificateData")), ""};
  cluster.client_key = {std::string(Str(response, "status.clientKeyData")), ""};
  if (cluster.client_certificate.data.empty() != cluster.client_key.data.empty())
    return PluginError("returned only a certificate or a key, not both");
  if (cluster.token.empty() && cluster.client_key.data.empty())
    return PluginError("returned neither a token nor a certificate");
  if (const Json& timestamp = At(response, "status.expirationTimestamp"); !timestamp.is_null()) {
    const std::optional<absl::Time> expiry = TimeOf(timestamp);
    if (!expiry) return PluginError("returned an invalid expirationTimestamp");
    if (*expiry != absl::UniversalEpoch()) result.expiry = *expiry;  // Go's zero time means never
  }
  return result;
}

}  // namespace

absl::StatusOr<bool> UsesExecPlugin(const ClusterConfig& config) {
  const bool has_credential = !config.token.empty() || !config.token_file.empty() ||
                              !config.client_key.data.empty() || !config.client_key.file.empty();
  if (config.exec == nullptr || has_credential) return false;
  PINTLE_RETURN_IF_ERROR(ProgramOfPlugin(config).status());
  return true;
}

absl::StatusOr<ExpiringConfig> RunExecPlugin(const ClusterConfig& config,
                                             const std::atomic<bool>* is_cancelled) {
  PINTLE_ASSIGN_OR_RETURN(const bool uses_plugin, UsesExecPlugin(config));
  if (!uses_plugin) return ExpiringConfig{config};
  PINTLE_ASSIGN_OR_RETURN(base::Program program, ProgramOfPlugin(config));
  if (is_cancelled != nullptr) {
    program.is_cancelled = is_cancelled;
    program.is_interactive = isatty(STDIN_FILENO) != 0;
    program.timeout = program.is_interactive ? absl::Minutes(5) : absl::Seconds(30);
  }
  const absl::StatusOr<std::string> output = base::RunProgram(std::move(program));
  if (output.ok()) return WithExecCredential(config, *output);
  if (!absl::IsNotFound(output.status()))
    return PluginError("failed: " + std::string(output.status().message()));
  const std::string_view hint = Trim(config.exec->install_hint);
  return PluginError(
      StrCat(config.exec->command, " was not found", hint.empty() ? "" : "\n", hint));
}

}  // namespace pintle::client
