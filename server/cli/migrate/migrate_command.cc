#include <array>
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_format.h"
#include "base/status_macros.h"
#include "server/cli/command/functions.h"
#include "server/cli/migrate/migrate.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::cli {
namespace {

nlohmann::json Section(const std::vector<health::Finding>& findings, std::string& lines) {
  nlohmann::json section{{"go", !health::HasProblem(findings)}};
  for (const health::Finding& each : findings) {
    const char* name = std::array{"ok", "warning", "obstacle"}[static_cast<size_t>(each.level)];
    section["findings"].push_back(
        {{"level", name}, {"topic", each.kind.topic}, {"text", each.text}});
    absl::StrAppendFormat(&lines, "%-9s %-8s %s\n", name, std::string(each.kind.topic), each.text);
  }
  return section;
}

int PrintMigrationReport(const MigrationReport& found, bool with_api) {
  const bool go = !health::HasProblem(found.store) && !(with_api && health::HasProblem(found.api));
  std::string lines;
  Report().update(Section(found.store, lines));
  Report()["go"] = go;
  if (!found.api.empty()) {
    lines += health::HasProblem(found.api) ? "\nThe API server cannot be switched:\n"
                                           : "\nThe API server can be switched too:\n";
    Report()["apiServer"] = Section(found.api, lines);
    lines += with_api ? "\n" : "\nFor the store alone:\n";
  }
  lines += go ? "go" : "no go";
  if (!IsReportEnabled()) std::cout << lines << '\n';
  return go ? 0 : 1;
}

MigrationReport ExamineMigration(const Context& context, const MigrateRequest& request) {
  const auto problem = [](health::FindingKind kind, const absl::Status& status) {
    return MigrationReport{
        .store = {{health::Finding::Level::kProblem, kind, std::string(status.message())}}};
  };
  absl::StatusOr<MemberProcess> process = context.FindProcess();
  if (!process.ok()) return problem(health::kinds::kProcessCheck, process.status());
  const auto installation = InstallationOf(*std::move(process));
  if (!installation.ok()) return problem(health::kinds::kFlagsCheck, installation.status());
  const auto connector = Connector::ForMember(*installation, context.client);
  if (!connector.ok()) return problem(health::kinds::kAccessCheck, connector.status());
  return CheckMigration(*installation, *connector, request);
}

void AddMigrateOptions(CLI::App& app, MigrateRequest& request) {
  app.get_option("--data-dir")->get_validator(0)->active(false);  // empty: the only etcd
  app.add_flag("--api-server", request.api_server,
               "After the store, also replace kubeadm's kube-apiserver");
  AddOption(app, "--image IMAGE", request.options.image, "Pintle's image, if etcd is a static pod");
  AddOption(app, "--manifest FILE", request.options.supervisor,
            "etcd's static pod, if it is not at kubeadm's path")
      ->check(CLI::ExistingFile.description(""))
      ->transform([](const std::string& path) { return storage::AbsolutePath(path); });
  app.add_flag("--no-service", request.options.no_supervisor,
               "Do not create a systemd unit or a static pod")
      ->excludes("--manifest");
  app.add_flag("--now", request.now,
               "Switch without preparation, because the other members already have");
}

}  // namespace

absl::Status MigrateCommand(CLI::App& app, Context& context) {
  MigrateRequest request;
  AddMigrateOptions(app, request);
  CLI::App* check = context.name == "migrate check" ? &app : nullptr;
  if (context.name == "migrate") {  // flags may come before the subcommand
    app.fallthrough()->require_subcommand(0, 1)->add_subcommand("abort");
    check = app.add_subcommand("check");
  }
  if (check != nullptr) {
    AddOption(*check, "--api-flags-from FILE", request.api_flags_from,
              "kube-apiserver's manifest or command line, if it runs elsewhere");
  }
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  for (const CLI::App* verb : app.get_subcommands()) context.name += " " + verb->get_name();
  request.options.endpoint = context.endpoint;
  request.options.drops_v2_keys = context.run.accepts_loss;
  if (context.name == "migrate check") {
    context.exit_status =
        PrintMigrationReport(ExamineMigration(context, request), request.api_server);
    return absl::OkStatus();
  }
  const auto planner = context.name == "migrate abort" ? PlanAbort : PlanMigration;
  return context.RunOnProcess([&](const auto& member, const auto& connector) {
    return planner(member, connector, request);
  });
}

}  // namespace pintle::server::cli
