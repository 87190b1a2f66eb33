#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <optional>
#include <utility>

#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/cli/client/top_client.h"
#include "server/cli/command/functions.h"
#include "server/cli/member/archive_lead.h"
#include "server/cli/status/status_output.h"
#include "server/cli/status/trials.h"
#include "server/health/causes.h"
#include "server/health/gathering.h"

namespace pintle::server::cli {
namespace {

// A script may have ETCDCTL_USER without a password. Only the trials need the login.
absl::StatusOr<Connector> ConnectorForStatus(const Installation& installation,
                                             const ClientFlags& flags) {
  absl::StatusOr<Connector> connector = Connector::ForMember(installation, flags);
  if (connector.ok() || flags.user.empty()) return connector;
  ClientFlags anonymous = flags;
  anonymous.user.clear();
  return Connector::ForMember(installation, anonymous);
}

// Wherever a recovery is advised.
void AddArchiveLead(const Installation& installation, StatusReport& report) {
  const auto recovery =
      std::ranges::find(report.findings, Finding::Remedy::kRecovery, &Finding::remedy);
  const MemberReport* survivor = report.survey.BestSurvivor();
  if (recovery == report.findings.end() || survivor == nullptr || report.survey.HasQuorum()) return;
  const auto lead = DiagnoseArchiveLead(installation, report.survey, survivor);
  if (!lead) return;
  const Finding& found = lead->finding;
  if (found.is_problem()) recovery->advice += " Before that, restore the archive, which is ahead.";
  report.findings.insert(found.is_problem() ? recovery + 1 : report.findings.end(), found);
}

// It fails for a user who is not root, and with older releases. The findings then stay as they are.
void ExplainFindings(Client& client, std::vector<Finding>& findings) {
  const bool with_keys =
      std::ranges::any_of(findings, [](const Finding& each) { return each.kind.topic == "space"; });
  if (const auto top = FetchTop(client, with_keys); top.ok()) health::AddCauses(*top, findings);
}

absl::StatusOr<StatusReport> GatherStatus(const Context& context) {
  PINTLE_ASSIGN_OR_RETURN(const Installation installation, FindInstallation(context.member));
  PINTLE_ASSIGN_OR_RETURN(const Connector connector,
                          ConnectorForStatus(installation, context.client));
  const absl::StatusOr<Survey> survey = SurveyOwnCluster(installation, connector);
  StatusReport report{.survey = survey.value_or(Survey()), .machine = ExamineMachine(installation)};
  const std::shared_ptr<Client> working = TryCluster(connector, report.survey);
  report.findings = DiagnoseWithMachine(report.survey, report.machine, absl::Now());
  if (!survey.ok() && !report.machine.yielded)
    report.findings.insert(report.findings.begin(), health::SurveyFailure(survey.status()));
  AddArchiveLead(installation, report);
  if (working != nullptr) ExplainFindings(*working, report.findings);
  return report;
}

}  // namespace

absl::Status StatusCommand(CLI::App& app, Context& context) {
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  // ETCDCTL_USER may be set for etcdctl. Asking a script would wait for its input, or consume it.
  ClientFlags& login = context.client;
  const bool would_ask = login.password.empty() && login.user.find(':') == std::string::npos;
  const bool has_flag = std::ranges::count(app.parse_order(), app.get_option("--user")) > 0;
  if (would_ask && !has_flag && isatty(STDIN_FILENO) == 0) login.user.clear();
  PINTLE_ASSIGN_OR_RETURN(const StatusReport report, GatherStatus(context));
  Report().update(StatusJson(report));
  if (!context.wants_json) std::cout << StatusTable(report);
  context.exit_status = health::HasProblem(report.findings) ? 1 : 0;
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
