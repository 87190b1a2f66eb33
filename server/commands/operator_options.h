// The flags that `pintle status`, `pintle member` and `pintle snapshot` share: where the member's
// settings are, and etcdctl's credentials.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "server/operations/connector.h"
#include "server/operations/plan.h"
#include "server/operations/settings.h"

namespace pintle::server::commands {

struct OperatorOptions {
  operations::SettingsSource source;
  operations::ClientFlags client;
  bool dry_run = false;
};

// Takes what follows "--" as the member's flags, and returns the number of arguments before it.
int TakeMemberFlags(int argc, char** argv, OperatorOptions& options);

std::string VariableOrEmpty(const char* name);

// Rejects an empty value: an unset shell variable must not select this machine's member.
CLI::Validator NotEmpty();

void AddConfigOption(CLI::App& app, OperatorOptions& options);
// For commands that do not touch the data directory.
void AddKeyringOption(CLI::App& app, OperatorOptions& options);
void AddTlsOptions(CLI::App& app, OperatorOptions& options);
void AddLoginOptions(CLI::App& app, OperatorOptions& options);
void AddDryRunOption(CLI::App& app, OperatorOptions& options);

using Planner = std::function<absl::StatusOr<operations::Plan>(const operations::Settings&,
                                                               const operations::Connector&)>;
absl::Status RunProcedure(const OperatorOptions& options, const Planner& planner);

}  // namespace pintle::server::commands
