#include <string>

#include "base/status_macros.h"
#include "server/cli/command/functions.h"
#include "server/cli/migrate/migrate.h"

namespace pintle::server::cli {
namespace {

absl::Status RollBackApi(const Context& context) {
  // Only if no member is named: a mistyped name also finds nothing.
  if (!context.member.names_one() && absl::IsNotFound(context.FindProcess().status())) {
    PINTLE_ASSIGN_OR_RETURN(const Plan plan, PlanApiRollbackOfStoppedMember());
    return Execute(plan, context.run);
  }
  return context.RunOnProcess([&](const auto& member, const auto& connector) {
    return PlanApiRollback(member, connector, context.endpoint);
  });
}

}  // namespace

absl::Status RollbackCommand(CLI::App& app, Context& context) {
  RollbackRequest request;
  bool api_server = false;
  app.get_option("--data-dir")->check(CLI::ExistingDirectory.description(""));
  AddOption(app, "--wal-dir DIR", request.place.wal_dir, "The member's --wal-dir, if it has one");
  AddOption(app, "--quota-backend-bytes BYTES", request.quota,
            "etcd's quota, to warn if the database would exceed it (default 2 GiB)");
  AddOption(app, "--encryption-provider-config FILE", request.encryption_file,
            "kube-apiserver's file, to examine encrypted objects too");
  app.add_flag("--api-server", api_server,
               "Only put kubeadm's kube-apiserver back, and leave the store alone");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  if (api_server) return RollBackApi(context);
  if (!context.member.names_one())
    return context.UsageError("--data-dir, --config-file or --unit is required");
  PINTLE_ASSIGN_OR_RETURN(const Config config, context.FindFiles());
  request.place.data_dir = config.data_dir;
  if (request.place.wal_dir.empty()) request.place.wal_dir = config.wal_dir;
  if (request.quota == 0) request.quota = config.quota_backend_bytes;
  request.dry_run = context.run.dry_run;
  PINTLE_ASSIGN_OR_RETURN(const Plan plan, PlanRollback(request));
  return Execute(plan, context.run);
}

}  // namespace pintle::server::cli
