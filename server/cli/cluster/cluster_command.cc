#include <algorithm>
#include <csignal>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/human_units.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "server/cli/cluster/setup.h"
#include "server/cli/cluster/tokens.h"
#include "server/cli/command/functions.h"
#include "server/cli/host/local_address.h"
#include "server/process/keyring/member_addresses.h"

namespace pintle::server::cli {
namespace {

// All machines may get the same list, so only the first in it creates the cluster.
absl::Status SortMachines(const std::vector<std::string>& machines, const std::string& address,
                          SetupRequest& request) {
  if (!address.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const auto own, keyring::ParseMember(address));
    if (keyring::HasNameAndHosts(address)) request.name = own.first;
    request.hosts = own.second;
  }
  for (const std::string& text : machines) {
    PINTLE_ASSIGN_OR_RETURN(const auto machine, keyring::ParseMember(text));
    const std::string& host = machine.second.front();
    if (address.empty() ? !IsLocalAddress(host) : host != request.hosts[0]) {
      if (std::ranges::count(request.others, host) == 0) request.others.push_back(host);
      continue;
    }
    if (address.empty() && !request.hosts.empty())
      return absl::InvalidArgumentError(
          "this machine has several of the addresses: choose one with --address");
    if (address.empty()) request.hosts = machine.second;
    if (request.name.empty() && keyring::HasNameAndHosts(text)) request.name = machine.first;
    request.may_create &= request.others.empty();
  }
  if (request.may_create || !request.others.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError("give the address of another machine");
}

void AddClusterSettings(CLI::App& app, ClusterSettings& settings) {
  AddOption(app, "--role store|control-plane", settings.role,
            "A store alone, or also the Kubernetes API; asked for on a terminal")
      ->check(CLI::IsMember({"store", "control-plane"}));
  AddOption(app, "--archive URL", settings.archive,
            "s3://BUCKET/PREFIX, a directory, or none; asked for on a terminal")
      ->check(NotEmpty());
  AddOption(app, "--archive-credentials-file FILE", settings.archive_credentials_file,
            "S3 credentials, which every member gets")
      ->check(CLI::ExistingFile.description(""));
  AddOption(app, "--tls-san HOST", settings.tls_san,
            "A further address for every member's certificates, such as a load balancer's")
      ->allow_extra_args(false)
      ->delimiter(',');
}

}  // namespace

absl::Status ClusterCommand(CLI::App& app, Context& context) {
  SetupRequest request{.may_create = context.name == "cluster create"};
  std::vector<std::string> machines;
  std::string address, timeout = "10m";
  bool skip_address_check = false;
  AddOption(app, "machine [NAME=]HOST", machines,
            request.may_create ? "The machines of the cluster; may be repeated"
                               : "A member's address; may be repeated");
  AddOption(app, "--address [NAME=]HOST[,HOST]", address,
            "This machine's name and addresses (default: its address, also as its name)")
      ->check(NotEmpty());
  app.add_flag("--skip-address-check", skip_address_check,
               "Accept an address that no interface of this machine has");
  if (request.may_create) AddClusterSettings(app, request.settings);
  const TokenOptions token(app, request.may_create ? "--token-ttl" : nullptr);
  AddOption(app, "--timeout DURATION", timeout, "How long to wait for the other machines")
      ->capture_default_str();
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  const std::optional<absl::Duration> patience = base::ParseDurationWithDays(timeout);
  if (!patience) return context.UsageError("--timeout must be a duration, such as 10m");
  request.deadline = base::MonotonicNow() + *patience;
  request.check_address = !skip_address_check;
  PINTLE_ASSIGN_OR_RETURN(request.token, token.Token());
  PINTLE_ASSIGN_OR_RETURN(request.token_ttl, token.Ttl());
  for (const std::string& host : request.settings.tls_san)
    PINTLE_RETURN_IF_ERROR(keyring::ParseMember("tls-san=" + host).status());
  PINTLE_RETURN_IF_ERROR(SortMachines(machines, address, request));
  std::signal(SIGPIPE, SIG_IGN);
  return SetUpMachine(context, std::move(request));
}

}  // namespace pintle::server::cli
