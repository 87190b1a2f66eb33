#include "server/cli/migrate/migrate_command.h"

#include <CLI/CLI.hpp>
#include <array>
#include <csignal>
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_format.h"
#include "server/cli/command/exit_status.h"
#include "server/cli/command/operator_options.h"
#include "server/cli/migrate/migrate.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::cli {
namespace {

struct MigrateArguments {
  OperatorOptions options;
  MigrateRequest request;
  std::string data_dir;
  bool as_json = false;
};

nlohmann::json Section(const std::vector<health::Finding>& findings, std::string& lines) {
  nlohmann::json section{{"go", !health::HasProblem(findings)}};
  for (const health::Finding& each : findings) {
    const char* name = std::array{"ok", "warning", "obstacle"}[static_cast<size_t>(each.level)];
    section["findings"].push_back({{"level", name}, {"topic", each.topic}, {"text", each.text}});
    absl::StrAppendFormat(&lines, "%-9s %-8s %s\n", name, each.topic, each.text);
  }
  return section;
}

int PrintReport(const MigrationReport& found, const MigrateArguments& arguments) {
  const bool with_api = arguments.request.api_server;
  const bool go = !health::HasProblem(found.store) && !(with_api && health::HasProblem(found.api));
  std::string lines;
  nlohmann::json report = Section(found.store, lines);
  report["go"] = go;
  if (!found.api.empty()) {
    lines += health::HasProblem(found.api) ? "\nThe API server cannot be switched:\n"
                                           : "\nThe API server can be switched too:\n";
    report["apiServer"] = Section(found.api, lines);
    lines += with_api ? "\n" : "\nFor the store alone:\n";
  }
  lines += go ? "go" : "no go";
  if (arguments.as_json)
    lines = report.dump(2, ' ', false, nlohmann::json::error_handler_t::replace);
  std::cout << lines << '\n';
  return go ? 0 : 1;
}

MigrationReport ExamineMigration(const MigrateArguments& arguments) {
  const auto problem = [](const char* topic, const absl::Status& status) {
    return MigrationReport{
        .store = {{health::Finding::Level::kProblem, topic, std::string(status.message())}}};
  };
  absl::StatusOr<MemberProcess> process = MemberProcess::Find(arguments.data_dir);
  if (!process.ok()) return problem("process", process.status());
  const auto installation = InstallationOf(*std::move(process));
  if (!installation.ok()) return problem("flags", installation.status());
  const auto connector = Connector::ForMember(*installation, arguments.options.client);
  if (!connector.ok()) return problem("access", connector.status());
  return CheckMigration(*installation, *connector, arguments.request);
}

void AddMigrateOptions(CLI::App& app, MigrateArguments& arguments) {
  MigrateRequest& request = arguments.request;
  AddPlanOptions(app, arguments.options);
  app.add_option("--data-dir", arguments.data_dir,
                 "etcd's data directory, if several members run here");
  app.add_flag("--api-server", request.api_server,
               "After the store, also replace kubeadm's kube-apiserver");
  app.add_option("--image", request.options.image, "Pintle's image, if etcd is a static pod");
  app.add_option("--manifest", request.options.supervisor,
                 "etcd's static pod, if it is not at kubeadm's path")
      ->check(CLI::ExistingFile.description(""))
      ->transform([](const std::string& path) { return storage::AbsolutePath(path); });
  app.add_flag("--no-service", request.options.no_supervisor,
               "Do not create a systemd unit or a static pod")
      ->excludes("--manifest");
  app.add_flag("--now", request.now,
               "Switch without preparation, because the other members already have");
  AddEndpointOptions(app, arguments.options);
}

}  // namespace

int MigrateMain(int argc, char** argv) {
  CLI::App app(
      "Moves the etcd member on this machine to Pintle. Run it as root on every member's machine; "
      "they switch together when all are ready. After an interruption, run it again. Exit status: "
      "0 success, 1 failure, 2 usage error.",
      "pintle migrate");
  MigrateArguments arguments;
  MigrateRequest& request = arguments.request;
  AddMigrateOptions(app, arguments);
  app.fallthrough();
  app.require_subcommand(0, 1);
  CLI::App* check =
      app.add_subcommand("check", "Rehearse the migration in scratch files, up to the switch");
  check->add_flag("--json", arguments.as_json, "Print the report as JSON");
  check->add_option("--api-flags-from", request.api_flags_from,
                    "kube-apiserver's manifest or command line, if it runs elsewhere");
  const CLI::App* abort = app.add_subcommand("abort", "Undo a migration that has not switched yet");
  if (const std::optional<int> ended = ParseTool(app, argc, argv)) return *ended;
  request.options.endpoint = arguments.options.endpoint;
  std::signal(SIGPIPE, SIG_IGN);
  if (check->parsed()) return PrintReport(ExamineMigration(arguments), arguments);
  const auto planner = abort->parsed() ? PlanAbort : PlanMigration;
  const absl::Status done = RunProcedure(FindRunningMember(arguments.data_dir), arguments.options,
                                         [&](const auto& installation, const auto& connector) {
                                           return planner(installation, connector, request);
                                         });
  return Finish(done) == 0 ? 0 : 1;
}

}  // namespace pintle::server::cli
