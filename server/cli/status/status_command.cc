#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "net/tls/certificates.h"
#include "net/tls/expiring_clients.h"
#include "server/activity/printable.h"
#include "server/cli/client/top_client.h"
#include "server/cli/command/functions.h"
#include "server/cli/member/archive_lead.h"
#include "server/cli/status/status_output.h"
#include "server/cli/status/trials.h"
#include "server/health/causes.h"
#include "server/health/diagnosis.h"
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
      std::ranges::any_of(findings, [](const Finding& each) { return each.kind.is_about_space(); });
  if (const auto top = FetchTop(client, with_keys); top.ok()) health::AddCauses(*top, findings);
}

// Not in health::Diagnose, whose findings the web UI also shows to users who are not root.
void AddClientCertificates(const std::string& own_file, StatusReport& report) {
  const absl::Time now = absl::Now();
  const auto add = [&](const std::string& name, const std::string& what, absl::Time expiry) {
    if (expiry == absl::InfinitePast() || expiry - now >= net::kClientExpiryWarning) return;
    report.findings.push_back(health::Warning(
        health::kinds::kClientCertificateExpiring,
        what + (expiry > now ? " expires in " + health::AgeText(expiry - now) : " has expired"),
        "Issue a new one for that client (docs/certificates.md).", {name}));
  };
  add(own_file, "this command's client certificate " + own_file,
      net::EndOf(base::ReadOrEmpty(own_file)));
  std::map<std::pair<std::string, std::string>, int64_t> used;
  for (const MemberReport& member : report.survey.members) {
    if (const health::Details* details = member.details())
      used.insert(details->expiring_clients.begin(), details->expiring_clients.end());
  }
  for (const auto& [client, expiry] : used) {
    const std::string name = activity::Printable(client.first);
    add(name,
        absl::StrCat("the certificate of the client \"", name, "\" at ",
                     activity::Printable(client.second)),
        absl::FromUnixSeconds(expiry));
  }
}

// `member`: gives the credentials that the flags lack; may be null.
absl::StatusOr<StatusReport> GatherRemoteStatus(const Context& context, const Installation* member,
                                                const std::string& listed) {
  PINTLE_ASSIGN_OR_RETURN(Connector connector, member != nullptr
                                                   ? Connector::ForMember(*member, context.client)
                                                   : Connector::ForFlags(context.client));
  const std::vector<std::string> endpoints = absl::StrSplit(listed, ',', absl::SkipEmpty());
  PINTLE_RETURN_IF_ERROR(connector.Connect(listed).status());
  connector.UseClientPorts(endpoints);
  const absl::StatusOr<Survey> survey = SurveyAsClient(connector, endpoints);
  if (!survey.ok()) return StatusReport{.findings = {health::SurveyFailure(survey.status())}};
  StatusReport report{.survey = *survey};
  const std::shared_ptr<Client> working = TryCluster(connector, report.survey);
  for (MemberReport& each : report.survey.members) each.url.clear();  // no member has moved there
  report.findings = health::Diagnose(report.survey);
  if (working != nullptr) ExplainFindings(*working, report.findings);
  return report;
}

absl::StatusOr<StatusReport> GatherStatus(const Context& context) {
  const bool is_named = context.member.names_one();
  if (!context.endpoint.empty() && !is_named)
    return GatherRemoteStatus(context, nullptr, context.endpoint);
  const absl::StatusOr<Installation> found = FindInstallation(context.member);
  if (const std::string listed = VariableOrEmpty("ETCDCTL_ENDPOINTS");
      absl::IsNotFound(found.status()) && !is_named && !listed.empty())
    return GatherRemoteStatus(context, nullptr, listed);
  PINTLE_RETURN_IF_ERROR(found.status());
  const Installation& installation = *found;
  if (!context.endpoint.empty())
    return GatherRemoteStatus(context, &installation, context.endpoint);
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
  app.get_option("--endpoint")->check(NotEmpty())->description("Client URLs, to ask from anywhere");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  // ETCDCTL_USER may be set for etcdctl. Asking a script would wait for its input, or consume it.
  ClientFlags& login = context.client;
  const bool would_ask = login.password.empty() && login.user.find(':') == std::string::npos;
  const bool has_flag = std::ranges::count(app.parse_order(), app.get_option("--user")) > 0;
  if (would_ask && !has_flag && isatty(STDIN_FILENO) == 0) login.user.clear();
  PINTLE_ASSIGN_OR_RETURN(StatusReport report, GatherStatus(context));
  AddClientCertificates(login.tls.cert_file, report);
  Report().update(StatusJson(report));
  if (!context.wants_json) std::cout << StatusTable(report);
  context.exit_status = health::HasProblem(report.findings) ? 1 : 0;
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
