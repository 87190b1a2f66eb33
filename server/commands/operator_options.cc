#include "server/commands/operator_options.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <string_view>

#include "base/status_macros.h"

namespace pintle::server::commands {

int TakeMemberFlags(int argc, char** argv, OperatorOptions& options) {
  char** const end = argv + argc;
  char** const separator = std::find(argv, end, std::string_view("--"));
  // Without a flag after it, "--" only ends the options.
  if (separator == end || separator + 1 == end || !std::string_view(separator[1]).starts_with("--"))
    return argc;
  options.source.member_flags.assign(separator + 1, end);
  return static_cast<int>(separator - argv);
}

std::string VariableOrEmpty(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

CLI::Validator NotEmpty() {
  return {[](const std::string& value) {
            return std::string(value.empty() ? "must not be empty" : "");
          },
          ""};
}

void AddConfigOption(CLI::App& app, OperatorOptions& options) {
  app.add_option("--config-file", options.source.config_file,
                 "The member's configuration (default: that of pintle.service)")
      ->check(NotEmpty());
  app.footer("For a member that is configured with flags, append them after `--`.");
  app.get_formatter()->column_width(42);
}

void AddKeyringOption(CLI::App& app, OperatorOptions& options) {
  app.add_option("--keyring", options.source.keyring,
                 "A member's keyring, instead of its configuration")
      ->check(NotEmpty())
      ->excludes("--config-file");
}

void AddTlsOptions(CLI::App& app, OperatorOptions& options) {
  net::ClientTlsFlags& tls = options.client.tls;
  app.add_option("--cacert", tls.ca_file, "CA bundle for verifying the member's certificate (PEM)")
      ->envname("ETCDCTL_CACERT");
  app.add_option("--cert", tls.cert_file, "Client certificate file (PEM)")->envname("ETCDCTL_CERT");
  app.add_option("--key", tls.key_file, "Client private key file (PEM)")->envname("ETCDCTL_KEY");
  app.add_flag("--insecure-skip-tls-verify", tls.skip_verify,
               "Do not verify the member's certificate")
      ->envname("ETCDCTL_INSECURE_SKIP_TLS_VERIFY");
}

void AddLoginOptions(CLI::App& app, OperatorOptions& options) {
  app.add_option("--user", options.client.user,
                 "username[:password] for authentication (prompt if password is not supplied)")
      ->envname("ETCDCTL_USER");
  app.add_option("--password", options.client.password,
                 "password for authentication (if this option is used, --user option shouldn't "
                 "include password)")
      ->envname("ETCDCTL_PASSWORD");
}

void AddDryRunOption(CLI::App& app, OperatorOptions& options) {
  app.add_flag("--dry-run", options.dry_run,
               "Run the checks and print the steps, but change nothing");
}

absl::Status RunProcedure(const OperatorOptions& options, const Planner& planner) {
  std::signal(SIGPIPE, SIG_IGN);
  PINTLE_ASSIGN_OR_RETURN(const operations::Settings settings,
                          operations::LoadSettings(options.source));
  PINTLE_ASSIGN_OR_RETURN(const operations::Connector connector,
                          operations::Connector::Create(settings, options.client));
  PINTLE_ASSIGN_OR_RETURN(const operations::Plan plan, planner(settings, connector));
  return operations::Execute(plan, options.dry_run);
}

}  // namespace pintle::server::commands
