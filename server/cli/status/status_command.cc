#include "server/cli/status/status_command.h"

#include <algorithm>
#include <csignal>
#include <iostream>
#include <utility>

#include "absl/time/clock.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/cli/command/exit_status.h"
#include "server/cli/command/operator_options.h"
#include "server/cli/status/status_output.h"
#include "server/cli/status/trials.h"

namespace pintle::server::cli {
namespace {

absl::StatusOr<StatusReport> GatherStatus(const OperatorOptions& options) {
  PINTLE_ASSIGN_OR_RETURN(const Installation installation, FindInstallation(options.member));
  PINTLE_ASSIGN_OR_RETURN(const Connector connector,
                          Connector::ForMember(installation, options.client));
  const absl::StatusOr<Survey> survey = SurveyOwnCluster(installation, connector);
  StatusReport report{.survey = survey.value_or(Survey()), .machine = ExamineMachine(installation)};
  TryCluster(connector, report.survey);
  report.findings = DiagnoseWithMachine(report.survey, report.machine, absl::Now());
  if (!survey.ok() && !report.machine.yielded) {
    report.findings.insert(report.findings.begin(), {health::Finding::Level::kProblem, "quorum",
                                                     std::string(survey.status().message()),
                                                     base::AdviceOf(survey.status())});
  }
  return report;
}

}  // namespace

int StatusMain(int argc, char** argv) {
  CLI::App app(
      "Shows each member's state, release, lag and size, the alarms, this machine's free space "
      "and\n"
      "certificates, and what to do about each finding. It tries a write, but needs no quorum.\n"
      "Exit status: 0 healthy or only warnings, 1 a problem or failure, 2 usage error.",
      "pintle status");
  OperatorOptions options;
  bool json = false;
  app.add_flag("--json", json, "Print JSON");
  AddConfigOption(app, options);
  AddKeyringOption(app, options);
  AddTlsOptions(app, options);
  AddLoginOptions(app, options);
  if (const std::optional<int> ended = ParseTool(app, TakeMemberFlags(argc, argv, options), argv))
    return *ended;
  std::signal(SIGPIPE, SIG_IGN);
  const absl::StatusOr<StatusReport> report = GatherStatus(options);
  if (!report.ok()) return Finish(report.status());
  std::cout << (json ? StatusJson(*report) : StatusTable(*report));
  return health::HasProblem(report->findings) ? 1 : 0;
}

}  // namespace pintle::server::cli
