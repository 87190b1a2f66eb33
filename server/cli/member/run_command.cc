// `pintle member run`: starts a member that no operator attends, as in a StatefulSet.
#include <algorithm>
#include <csignal>
#include <string>
#include <thread>
#include <utility>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/cli/client/survey.h"
#include "server/cli/command/functions.h"
#include "server/cli/command/serve.h"
#include "server/cli/host/data_files.h"
#include "server/cli/member/membership_rules.h"
#include "server/cli/member/own_writes.h"
#include "server/cli/member/procedures.h"
#include "server/cli/member/stateful_set.h"
#include "server/convert/takeover/layout.h"
#include "server/process/api/embedded_api.h"
#include "server/process/config/join_record.h"
#include "server/process/startup/founding.h"
#include "server/replica/membership/member_ids.h"

namespace pintle::server::cli {
namespace {

// AwaitFounding has the last word on that.
bool MayMeanNewCluster(const Config& config, const Survey& survey) {
  const std::vector<replica::TimelineStatus> timelines = survey.Timelines();
  const Membership meant = InitialMembership(config);
  const auto is_listed = [&](const auto& each) { return survey.Find(each.id) != nullptr; };
  return WouldFoundCluster(config) && !timelines.empty() && survey.cluster_id != meant.cluster_id &&
         replica::IsNewToken(ComparedTokenOf(config), timelines.front().token) &&
         std::ranges::none_of(meant.members, is_listed);
}

// Replaces the member if the cluster has removed it, or knows it with data that is gone. Returns
// the configuration to start with.
absl::StatusOr<Config> RejoinIfLost(Installation installation, const Connector& connector,
                                    bool is_pod) {
  Config& config = installation.config;
  const std::vector<std::string>& urls = config.initial_advertise_peer_urls;
  const auto files = storage::MakePosixFileSystem();
  PINTLE_RETURN_IF_ERROR(takeover::CheckFormat(*files, OwnDataDir(config)));
  const auto identity = IdentityOf(config);
  // A restore with another number of pods changes the cluster ID.
  const uint64_t cluster_id = identity ? identity->cluster_id : 0;
  const std::vector<std::string> others =
      is_pod ? OtherPodUrls(config) : OtherPeerUrls(config, urls);
  const absl::StatusOr<Survey> survey = TakeSurvey(connector, others, is_pod ? 0 : cluster_id);
  if (!survey.ok() || config.force_new_cluster || MayMeanNewCluster(config, *survey)) return config;
  const bool has_missed_restore =
      is_pod && HasMissedRestore(*survey, urls, [&] { return StoredTimeline(config); });
  const Rejoin rejoin = DecideRejoin(*survey, urls, identity, has_missed_restore);
  if (rejoin == Rejoin::kNotNeeded) return config;
  config.initial_cluster_state = "existing";
  if (rejoin == Rejoin::kAlreadyAdded) return config;
  if (const auto data = OpenStopped(config);
      rejoin == Rejoin::kDataIsLost && data.ok() && (*data)->Meta(replica::kRestoredMeta).ok()) {
    return Obstacle(
        "this member's data is restored from a backup, but the other members still run the "
        "previous cluster",
        "Restore them from the same file, or empty this member's data directory.");
  }
  // Whatever starts the member also provides its files, which may be read-only.
  installation.supervisor = nullptr;
  installation.keyring.reset();
  PINTLE_ASSIGN_OR_RETURN(
      Plan plan, PlanJoin(installation, connector,
                          {.replaced = config.name, .peer_urls = others, .check_address = false}));
  plan.notes.clear();
  PINTLE_RETURN_IF_ERROR(
      Execute(plan, {.confirmed = true, .accepts_loss = config.accept_data_loss}));
  PINTLE_RETURN_IF_ERROR(UseJoinRecord(config, std::nullopt));
  return config;
}

// What needs a quorum. A pod that is gone may have had no chance to remove its member.
void FinishPodStart(const std::vector<std::string>& flags) {
  const auto member = FindInstallation({.member_flags = flags, .is_to_be_run = true});
  const ClientFlags client = ClientFlagsFromVariables();
  const auto connector = member.ok() ? Connector::ForMember(*member, client) : member.status();
  if (!connector.ok()) return base::LogWarning("{}", connector.status().ToString());
  for (absl::Duration pause = absl::Seconds(1); !VariableOrEmpty("PINTLE_ENABLE_AUTH").empty();
       pause = std::min(2 * pause, absl::Minutes(5))) {
    const absl::Status set = SetRootPassword(*member, client);
    if (set.ok()) break;
    base::LogWarning("cannot give root the password of the Secret: {}", std::string(set.message()));
    absl::SleepFor(pause);
  }
  const absl::Status removed = RemoveSurplusMembers(
      *member, *connector, member->config.initial_cluster.size(), /*is_stopping=*/false);
  if (!removed.ok()) base::LogWarning("cannot remove surplus members: {}", removed.ToString());
}

}  // namespace

ClientFlags ClientFlagsFromVariables() {
  return {.tls = {.ca_file = VariableOrEmpty("ETCDCTL_CACERT"),
                  .cert_file = VariableOrEmpty("ETCDCTL_CERT"),
                  .key_file = VariableOrEmpty("ETCDCTL_KEY")},
          .user = VariableOrEmpty("ETCDCTL_USER"),
          .password = VariableOrEmpty("ETCDCTL_PASSWORD")};
}

absl::Status MemberRunCommand(CLI::App& app, Context& context) {
  const auto& flags = context.arguments;
  if (!flags.empty() && (flags[0] == "--help" || flags[0] == "-h")) return context.Parse(app);
  std::signal(SIGPIPE, SIG_IGN);
  PINTLE_ASSIGN_OR_RETURN(Installation member,
                          FindInstallation({.member_flags = flags, .is_to_be_run = true}));
  const bool is_pod = !VariableOrEmpty("PINTLE_STATEFUL_SET").empty();
  ServeHooks hooks{.before_start = PrepareRecovery, .is_unattended = true};
  if (is_pod) {
    PINTLE_RETURN_IF_ERROR(CheckKeyringIsUnchanged(member));
    member.config.restore_id = VariableOrEmpty("PINTLE_RESTORE_ID");
    hooks.on_ready = [flags] { std::thread(FinishPodStart, flags).detach(); };
  }
  PINTLE_ASSIGN_OR_RETURN(auto connector, Connector::ForMember(member, ClientFlagsFromVariables()));
  PINTLE_ASSIGN_OR_RETURN(const Config config, RejoinIfLost(std::move(member), connector, is_pod));
  connector = {};  // the member must not keep root's key
  context.exit_status = Serve(config, MakeEmbeddedApi(), hooks);
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
