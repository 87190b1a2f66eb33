#include "server/cli/cluster/setup.h"

#include <unistd.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/cli/cluster/cluster_search.h"
#include "server/cli/cluster/machine_files.h"
#include "server/cli/cluster/setup_rules.h"
#include "server/cli/cluster/tokens.h"
#include "server/cli/host/data_files.h"
#include "server/cli/host/local_address.h"
#include "server/cli/host/settings_files.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/member/procedures.h"
#include "server/health/join_rules.h"
#include "server/process/config/default_host.h"
#include "server/process/config/keyring_config.h"
#include "server/process/startup/founding.h"

namespace pintle::server::cli {
namespace {

// The machine is set up once its settings name a keyring that exists. Until then they may be
// invalid.
absl::StatusOr<Installation> FindMachine(MemberHints hints) {
  hints.may_be_invalid = true;
  PINTLE_ASSIGN_OR_RETURN(Installation machine, FindInstallation(hints));
  if (machine.config_file.empty() || access(machine.config_file.c_str(), F_OK) != 0) {
    return Obstacle("the member has no configuration file",
                    "Install the package, or give --config-file with a file that sets data-dir.");
  }
  if (access(machine.config.keyring.c_str(), F_OK) != 0) return machine;
  hints.may_be_invalid = false;
  return FindInstallation(hints);
}

absl::Status CompleteIdentity(const Installation& machine, SetupRequest& request) {
  const Config& config = machine.config;
  PINTLE_ASSIGN_OR_RETURN(const std::optional<JoinRecord> record, ReadJoinRecord(config));
  const bool is_known = machine.keyring && !config.own_hosts.empty() &&
                        (record || (config.is_listed && IsLocalAddress(config.own_hosts[0])));
  if (request.hosts.empty() && is_known) request.hosts = config.own_hosts;
  if (request.hosts.empty()) {
    request.hosts = {request.others.empty() ? DefaultHost() : AddressToward(request.others[0])};
    if (request.hosts[0].empty())
      return Obstacle("cannot tell this machine's address", "Give it with --address.");
  }
  if (request.check_address && !IsLocalAddress(request.hosts[0])) {
    return Obstacle(request.hosts[0] + " is not an address of this machine",
                    "Behind NAT, add --skip-address-check.");
  }
  const bool keeps_name =
      config.name != Config().name &&
      (!config.implied.name || (is_known && config.own_hosts[0] == request.hosts[0]));
  if (request.name.empty() && keeps_name) request.name = config.name;
  const auto is_own = [&](const std::string& host) {
    return std::ranges::count(config.own_hosts, host) > 0;
  };
  const bool differs = !std::ranges::all_of(request.hosts, is_own) ||
                       (!request.name.empty() && request.name != config.name);
  if (record && !record->hosts.empty() && machine.keyring && IdentityOf(config) && differs) {
    return Obstacle(absl::StrCat("this machine is already the member ", config.name, " at ",
                                 config.own_hosts[0]),
                    "To change that, use `pintle member move`.");
  }
  return absl::OkStatus();
}

// For a member that has data, or that founds the cluster.
absl::Status StartMember(const Context& context, const Installation& machine,
                         const Connector& connector, const SetupRequest& request) {
  const Config& config = machine.config;
  PINTLE_ASSIGN_OR_RETURN(const std::optional<JoinRecord> record, ReadJoinRecord(config));
  const bool is_unfinished = record && record->is_unfinished;
  const bool is_stopped = CheckStopped(config).ok();
  const auto progress = [urls = config.initial_advertise_peer_urls](const Survey& now) {
    return health::JoinProgress(now, urls);
  };
  Plan plan;
  if (!IdentityOf(config) && is_stopped) {
    plan.steps.push_back({absl::StrCat("let ", config.name, " found the cluster"),
                          [&config] { return RequestEmptyStart(config); }});
  }
  if (is_stopped && machine.supervisor == nullptr) {
    plan.notes.push_back(absl::StrCat("Start the member: pintle --config-file ",
                                      base::ShellWord(machine.config_file)));
    if (is_unfinished)
      plan.notes.emplace_back("Then run this command again, which adds the token.");
    return Execute(plan, context.run);
  }
  if (is_stopped) plan.steps.push_back(StartStep(machine));
  const absl::StatusOr<Survey> survey =
      TakeSurvey(connector, config.initial_advertise_peer_urls, 0);
  if (machine.supervisor != nullptr && (!survey.ok() || progress(*survey))) {
    plan.steps.push_back(WaitStep(absl::StrCat("wait until ", config.name, " has caught up"),
                                  *machine.supervisor, connector,
                                  config.initial_advertise_peer_urls, 0, progress));
  }
  const std::string token = request.token.empty() ? keyring::GenerateJoinToken() : request.token;
  if (is_unfinished) {
    plan.steps.push_back(StoreTokenStep(machine, connector, token, request.token_ttl));
    plan.steps.push_back({"note that the cluster is created", [&machine, done = *record]() mutable {
                            done.is_unfinished = false;
                            return WriteJoinRecord(machine, done);
                          }});
    plan.notes.push_back(KeepSafeAdvice(machine));
  }
  plan.notes.push_back(config.name + (plan.steps.empty() ? " is a running member; nothing to do."
                                                         : " is a member of the cluster."));
  PINTLE_RETURN_IF_ERROR(Execute(plan, context.run));
  // A token that the operator has given may be a playbook's secret, which its log must not have.
  if (!is_unfinished || context.run.dry_run || !request.token.empty()) return absl::OkStatus();
  return PrintJoinLine(machine, connector, token, request.token_ttl);
}

absl::Status JoinCluster(const Context& context, const Installation& machine,
                         const Connector& connector, const SetupRequest& request) {
  // The cluster may have settled between a failure and the next look at it.
  constexpr int kAttemptsWhenSettled = 2;
  const std::vector<std::string> own_urls = {PeerUrlOf(request.hosts[0])};
  JoinRequest join{.lost = JoinRequest::Lost::kOwn,
                   .peer_urls = PeerUrlsOf(request.others),
                   .hosts = request.hosts,
                   .check_address = false};
  WaitingReason waiting;
  absl::StatusOr<Survey> survey = TakeSurvey(connector, join.peer_urls, 0);
  for (int settled = 0;; absl::SleepFor(absl::Milliseconds(500))) {
    const auto identity = IdentityOf(machine.config);
    if (survey.ok() && identity && survey->FindByData(*identity) != nullptr &&
        !YieldedIn(machine.config))
      return StartMember(context, machine, connector, request);
    const MemberReport* listed = survey.ok() ? survey->FindByUrls(own_urls) : nullptr;
    join.name = request.name.empty() && listed != nullptr ? listed->member.name : request.name;
    if (join.name.empty()) join.name = request.hosts[0];
    const absl::StatusOr<Plan> plan = PlanJoin(machine, connector, join);
    absl::Status status = plan.ok() ? Execute(*plan, context.run) : plan.status();
    if (status.ok() || absl::IsCancelled(status) || base::MonotonicNow() > request.deadline)
      return status;
    survey = TakeSurvey(connector, join.peer_urls, 0);
    if (!IsChanging(survey, own_urls) && (plan.ok() || ++settled == kAttemptsWhenSettled))
      return status;
    waiting.Show(std::string(status.message()));
  }
}

}  // namespace

absl::Status SetUpMachine(Context& context, SetupRequest request) {
  PINTLE_ASSIGN_OR_RETURN(Installation machine, FindMachine(context.member));
  PINTLE_RETURN_IF_ERROR(CompleteIdentity(machine, request));
  if (request.token.empty() && !request.others.empty() && !machine.keyring)
    return context.UsageError("other machines need a token: give --token or --token-file");
  PINTLE_RETURN_IF_ERROR(CheckSettingsAgree(machine.config, request.settings));
  const bool is_member = machine.keyring && IdentityOf(machine.config);
  PINTLE_ASSIGN_OR_RETURN(const FoundCluster found, SearchCluster(machine, request, is_member));
  if (found.offer || (!found.exists && !is_member)) {
    PINTLE_ASSIGN_OR_RETURN(Plan plan, found.offer
                                           ? PlanFilesOfOffer(machine, request, *found.offer)
                                           : PlanFilesOfNewCluster(machine, request));
    PINTLE_RETURN_IF_ERROR(Execute(plan, context.run));
    if (context.run.dry_run) return absl::OkStatus();  // the other steps need these files
    PINTLE_ASSIGN_OR_RETURN(machine, FindInstallation(context.member));
  }
  PINTLE_RETURN_IF_ERROR(CheckFilesExist(machine));
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(machine, context.client));
  return found.exists ? JoinCluster(context, machine, connector, request)
                      : StartMember(context, machine, connector, request);
}

}  // namespace pintle::server::cli
