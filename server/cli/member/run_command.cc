// `pintle member run`: starts a member that no operator attends, as in a StatefulSet.
#include <csignal>
#include <string>
#include <utility>

#include "base/status_macros.h"
#include "server/cli/client/survey.h"
#include "server/cli/command/functions.h"
#include "server/cli/host/data_files.h"
#include "server/cli/member/procedures.h"
#include "server/serve.h"
#include "server/takeover/layout.h"

namespace pintle::server::cli {
namespace {

// Replaces the member if the cluster has removed it, or knows it with data that is gone. Returns
// the configuration to start with.
absl::StatusOr<Config> RejoinIfLost(Installation installation, const Connector& connector) {
  Config& config = installation.config;
  const std::vector<std::string>& urls = config.initial_advertise_peer_urls;
  const auto files = storage::MakePosixFileSystem();
  PINTLE_RETURN_IF_ERROR(takeover::CheckFormat(*files, OwnDataDir(config)));
  const auto identity = IdentityOf(config);
  const absl::StatusOr<Survey> survey =
      TakeSurvey(connector, OtherPeerUrls(config, urls), identity ? identity->cluster_id : 0);
  if (!survey.ok() || config.force_new_cluster) return config;
  const MemberReport* own = survey->FindByUrls(urls);
  const bool same_id = own != nullptr && (!identity || identity->member_id == own->member.id);
  const bool lost = same_id && own->has_started() && !OwnDataOf(config).BelongsTo(*survey, own);
  const bool removed = identity ? survey->list.WasRemoved(identity->member_id) : own == nullptr;
  if (lost || removed || (!identity && own->member.promotes_itself))
    config.initial_cluster_state = "existing";
  if (!lost && !removed) return config;
  if (const auto data = OpenStopped(config);
      lost && data.ok() && (*data)->Meta(replica::kRestoredMeta).ok()) {
    return Obstacle(
        "this member's data is restored from a backup, but the other members still run the "
        "previous cluster",
        "Restore them from the same file, or empty this member's data directory.");
  }
  // Whatever starts the member also provides its files, which may be read-only.
  installation.supervisor = nullptr;
  installation.keyring.reset();
  PINTLE_ASSIGN_OR_RETURN(Plan plan, PlanJoin(installation, connector,
                                              {.replaced = config.name, .check_address = false}));
  plan.notes.clear();
  PINTLE_RETURN_IF_ERROR(Execute(plan, {.confirmed = true}));
  return config;
}

}  // namespace

absl::Status MemberRunCommand(CLI::App& app, Context& context) {
  const auto& flags = context.arguments;
  if (!flags.empty() && (flags[0] == "--help" || flags[0] == "-h")) return context.Parse(app);
  std::signal(SIGPIPE, SIG_IGN);
  PINTLE_ASSIGN_OR_RETURN(Installation member,
                          FindInstallation({.member_flags = flags, .is_to_be_run = true}));
  const ClientFlags client{.tls = {.ca_file = VariableOrEmpty("ETCDCTL_CACERT"),
                                   .cert_file = VariableOrEmpty("ETCDCTL_CERT"),
                                   .key_file = VariableOrEmpty("ETCDCTL_KEY")},
                           .user = VariableOrEmpty("ETCDCTL_USER"),
                           .password = VariableOrEmpty("ETCDCTL_PASSWORD")};
  PINTLE_ASSIGN_OR_RETURN(Connector connector, Connector::ForMember(member, client));
  PINTLE_ASSIGN_OR_RETURN(const Config config, RejoinIfLost(std::move(member), connector));
  connector = {};  // the member must not keep root's key
  context.exit_status = Serve(config, {.before_start = PrepareRecovery, .is_unattended = true});
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
