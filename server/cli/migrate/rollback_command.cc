#include "server/cli/migrate/rollback_command.h"

#include <CLI/CLI.hpp>
#include <optional>
#include <string>

#include "base/status_macros.h"
#include "server/cli/command/exit_status.h"
#include "server/cli/command/operator_options.h"
#include "server/cli/migrate/migrate.h"

namespace pintle::server::cli {
namespace {

absl::Status RunPlan(const absl::StatusOr<Plan>& plan, const OperatorOptions& options) {
  return plan.ok() ? Execute(*plan, options.run) : plan.status();
}

absl::Status RollBackApi(const OperatorOptions& options, const std::string& data_dir) {
  // Without --data-dir only: a mistyped one also finds nothing.
  if (data_dir.empty() && absl::IsNotFound(MemberProcess::Find("").status()))
    return RunPlan(PlanApiRollbackOfStoppedMember(), options);
  return RunProcedure(FindRunningMember(data_dir), options,
                      [&options](const auto& installation, const auto& connector) {
                        return PlanApiRollback(installation, connector, options.endpoint);
                      });
}

}  // namespace

int RollbackMain(int argc, char** argv) {
  CLI::App app(
      "Converts a member's data directory to etcd's format, including all writes. Stop all members "
      "first, then run it on each. Exit status: 0 success, 1 failure, 2 usage error.",
      "pintle rollback");
  RollbackRequest request;
  OperatorOptions options;
  bool api_server = false;
  app.add_option("--data-dir", request.place.data_dir, "The member's --data-dir")
      ->check(CLI::ExistingDirectory.description(""));
  app.add_option("--wal-dir", request.place.wal_dir, "The member's --wal-dir, if it has one");
  app.add_option("--quota-backend-bytes", request.quota,
                 "etcd's quota, to warn if the database would exceed it (default 2 GiB)");
  app.add_flag("--dry-run", options.run.dry_run, "Convert the data, then discard the result");
  app.add_option("--encryption-provider-config", request.encryption_file,
                 "kube-apiserver's file, to examine encrypted objects too");
  app.add_flag("--api-server", api_server,
               "Only put kubeadm's kube-apiserver back, and leave the store alone");
  AddEndpointOptions(app, options);
  app.callback([&] {
    if (!api_server && request.place.data_dir.empty()) throw CLI::RequiredError("--data-dir");
  });
  if (const std::optional<int> ended = ParseTool(app, argc, argv)) return *ended;
  request.dry_run = options.run.dry_run;
  const absl::Status done = api_server ? RollBackApi(options, request.place.data_dir)
                                       : RunPlan(PlanRollback(request), options);
  return Finish(done) == 0 ? 0 : 1;
}

}  // namespace pintle::server::cli
