// Context: what all commands share: flags, the lookup of the member, and how a plan is run.
//
// A command is a function. It adds its own flags to the CLI::App, calls Parse, and does its work.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/client/connector.h"
#include "server/cli/core/plan.h"
#include "server/cli/core/report.h"
#include "server/cli/host/installation.h"

namespace pintle::server::cli {

inline constexpr int kExitUsage = 2;

// A command's row has a set of these. Most stand for shared flags.
enum Trait : uint16_t {
  kFindsMember = 1 << 0,    // --config-file, --unit, --data-dir, and the flags after `--`
  kMayBeStopped = 1 << 1,   // see MemberHints
  kAnyMember = 1 << 2,      // see MemberHints
  kByKeyring = 1 << 3,      // --keyring names the member too
  kUsesTls = 1 << 4,        // --cacert, --cert, --key, --insecure-skip-tls-verify
  kLogsIn = 1 << 5,         // --user, --password
  kHasEndpoint = 1 << 6,    // --endpoint
  kMakesChanges = 1 << 7,   // --dry-run, --yes
  kBadInputFails = 1 << 8,  // INVALID_ARGUMENT is about a file or a response, so it exits with 1
  kMayLoseData = 1 << 9,    // --accept-data-loss
  kServes = 1 << 10,        // it runs until it is stopped, and so has no --json
};

using Planner = std::function<absl::StatusOr<Plan>(const Installation&, const Connector&)>;

struct Context {
  void AddSharedFlags(CLI::App& app, int traits);
  // The command returns any error at once. A request for help is one too.
  absl::Status Parse(CLI::App& app);
  absl::Status UsageError(const std::string& text);
  // For a member that stands in for a missing argument: without one, the usage is wrong.
  absl::StatusOr<Installation> FindMemberInsteadOf(const std::string& argument);
  // For work on the member's files, for which --data-dir alone is enough.
  absl::StatusOr<Config> FindFiles() const;
  // etcd or Pintle.
  absl::StatusOr<MemberProcess> FindProcess() const;
  // Finds the member, plans, asks for confirmation, and runs or prints the steps.
  absl::Status RunProcedure(const Planner& planner) const;
  absl::Status RunOnProcess(const Planner& planner) const;

  std::string name;                    // "member add"
  std::vector<std::string> arguments;  // after the name
  MemberHints member;
  ClientFlags client;
  std::string endpoint;
  RunOptions run;
  bool wants_help = false;
  bool wants_json = false;  // see core/report.h
  int exit_status = 0;      // if it is not 0, it overrides the one for the command's result
};

using CommandFunction = absl::Status(CLI::App& app, Context& context);

// CLI11 would read 010 as octal.
CLI::Validator Decimal();

// `usage`: the names and what help calls the value, as in "-n,--namespace NAME".
template <typename T>
CLI::Option* AddOption(CLI::App& app, const std::string& usage, T& value, const std::string& help) {
  const size_t space = usage.find(' ');
  CLI::Option* const option = app.add_option(usage.substr(0, space), value, help);
  if (std::is_integral_v<T> && !std::is_same_v<T, bool>) option->transform(Decimal());
  return option->type_name(usage.substr(space + 1));
}

// Rejects an empty value: an unset shell variable must not select this machine's member.
CLI::Validator NotEmpty();
std::string VariableOrEmpty(const char* name);

}  // namespace pintle::server::cli
