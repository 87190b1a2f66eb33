// The flags that the operator's commands share: which member is meant, and etcdctl's credentials.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "server/cli/client/connector.h"
#include "server/cli/core/plan.h"
#include "server/cli/host/installation.h"

namespace pintle::server::cli {

struct OperatorOptions {
  MemberHints member;
  ClientFlags client;
  std::string endpoint;
  RunOptions run;
};

// Takes what follows "--" as the member's flags, and returns the number of arguments before it.
int TakeMemberFlags(int argc, char** argv, OperatorOptions& options);

bool NamesMember(const MemberHints& hints);
std::string VariableOrEmpty(const char* name);

// Rejects an empty value: an unset shell variable must not select this machine's member.
CLI::Validator NotEmpty();

void AddConfigOption(CLI::App& app, OperatorOptions& options);
// For commands that do not touch the data directory.
void AddKeyringOption(CLI::App& app, OperatorOptions& options);
void AddTlsOptions(CLI::App& app, OperatorOptions& options);
void AddLoginOptions(CLI::App& app, OperatorOptions& options);
// With the two above, for a command that connects to the running member alone.
void AddEndpointOptions(CLI::App& app, OperatorOptions& options);
void AddPlanOptions(CLI::App& app, OperatorOptions& options);

using Planner = std::function<absl::StatusOr<Plan>(const Installation&, const Connector&)>;
// etcd or Pintle. `data_dir` chooses among several; it may be empty.
absl::StatusOr<Installation> FindRunningMember(const std::string& data_dir);
absl::Status RunProcedure(const absl::StatusOr<Installation>& installation,
                          const OperatorOptions& options, const Planner& planner);

}  // namespace pintle::server::cli
