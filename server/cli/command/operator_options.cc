#include "server/cli/command/operator_options.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <string_view>

#include "base/status_macros.h"

namespace pintle::server::cli {

int TakeMemberFlags(int argc, char** argv, OperatorOptions& options) {
  char** const end = argv + argc;
  char** const separator = std::find(argv, end, std::string_view("--"));
  // Without a flag after it, "--" only ends the options.
  if (separator == end || separator + 1 == end || !std::string_view(separator[1]).starts_with("--"))
    return argc;
  options.member.member_flags.assign(separator + 1, end);
  return static_cast<int>(separator - argv);
}

bool NamesMember(const MemberHints& hints) {
  return !hints.config_file.empty() || !hints.keyring.empty() || !hints.member_flags.empty() ||
         !hints.supervisor.empty();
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
  app.add_option("--config-file", options.member.config_file,
                 "The member's configuration (default: that of this machine's member)")
      ->check(NotEmpty());
  app.add_option("--unit", options.member.supervisor,
                 "The systemd unit, or the path of the static pod, that runs the member")
      ->check(NotEmpty())
      ->excludes("--config-file");
  app.footer("For a member that is configured with flags, append them after `--`.");
  app.get_formatter()->column_width(42);
}

void AddKeyringOption(CLI::App& app, OperatorOptions& options) {
  app.add_option("--keyring", options.member.keyring,
                 "A member's keyring, instead of its configuration")
      ->check(NotEmpty())
      ->excludes("--config-file", "--unit");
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

void AddEndpointOptions(CLI::App& app, OperatorOptions& options) {
  app.add_option("--endpoint", options.endpoint,
                 "This member's client URL (default: one that it advertises or listens on)");
  AddTlsOptions(app, options);
  AddLoginOptions(app, options);
}

void AddPlanOptions(CLI::App& app, OperatorOptions& options) {
  app.add_flag("--dry-run", options.run.dry_run,
               "Run the checks and print the steps, but change nothing");
  app.add_flag("-y,--yes", options.run.confirmed, "Do not ask for confirmation on a terminal");
}

absl::StatusOr<Installation> FindRunningMember(const std::string& data_dir) {
  PINTLE_ASSIGN_OR_RETURN(MemberProcess process, MemberProcess::Find(data_dir));
  return InstallationOf(std::move(process));
}

absl::Status RunProcedure(const absl::StatusOr<Installation>& installation,
                          const OperatorOptions& options, const Planner& planner) {
  std::signal(SIGPIPE, SIG_IGN);
  PINTLE_RETURN_IF_ERROR(installation.status());
  PINTLE_ASSIGN_OR_RETURN(const Connector connector,
                          Connector::ForMember(*installation, options.client));
  PINTLE_ASSIGN_OR_RETURN(const Plan plan, planner(*installation, connector));
  return Execute(plan, options.run);
}

}  // namespace pintle::server::cli
