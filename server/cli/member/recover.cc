// Recovery from quorum loss. The command leaves a request in the data directory, and the member's
// next start acts on it as on --force-new-cluster. That start checks again, and the request
// expires, so an abandoned recovery cannot later evict members that have come back.
#include <sys/stat.h>

#include <cerrno>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/cli/host/data_files.h"
#include "server/cli/member/archive_lead.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/member/procedures.h"
#include "server/cli/member/recovery_rules.h"
#include "server/replica/clock.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::cli {
namespace {

constexpr char kKeepRevisions[] = "keep-revisions\n";
constexpr char kAcceptLoss[] = "accept-data-loss\n";
constexpr char kAfterRecovery[] =
    "The cluster has a quorum again. On each machine that `pintle status` no longer lists, run "
    "`pintle member add`.";

std::string RequestPath(const Config& config) { return OwnDataDir(config) + storage::kRecoverPath; }

std::string RequestTimePath(const Config& config) {
  return OwnDataDir(config) + storage::kRecoverTimePath;
}

absl::Status WriteForMembersUser(const std::string& path, const std::string& text) {
  PINTLE_RETURN_IF_ERROR(storage::WriteDurably(*storage::MakePosixFileSystem(), path, text));
  return chmod(path.c_str(), 0644) == 0 ? absl::OkStatus() : absl::ErrnoToStatus(errno, path);
}

absl::Status WriteRequest(const Config& config, const RecoverRequest& request) {
  const replica::SteadyClock clock;
  PINTLE_RETURN_IF_ERROR(
      WriteForMembersUser(RequestTimePath(config), RequestStamp(clock.BootId(), clock.Now())));
  return WriteForMembersUser(RequestPath(config),
                             absl::StrCat(request.keeps_revisions ? kKeepRevisions : "",
                                          request.accepts_loss ? kAcceptLoss : ""));
}

bool HasFreshRequest(const Config& config) {
  const auto files = storage::MakePosixFileSystem();
  const std::string text = files->ReadWhole(RequestTimePath(config)).value_or("");
  const replica::SteadyClock clock;
  return files->Exists(RequestPath(config)) && IsRequestFresh(text, clock.BootId(), clock.Now());
}

std::optional<Survey> SurveyIfAnyResponds(const Installation& installation,
                                          const Connector& connector) {
  absl::StatusOr<Survey> survey = SurveyOwnCluster(installation, connector);
  if (!survey.ok()) return std::nullopt;
  return *std::move(survey);
}

absl::StatusOr<Installation> StartingInstallation(const Config& config) {
  Installation installation{.config = config};
  if (!config.keyring.empty()) {
    PINTLE_ASSIGN_OR_RETURN(installation.keyring, keyring::ReadKeyring(config.keyring));
  }
  return installation;
}

absl::StatusOr<std::string> RecheckRequest(const Config& config, uint64_t self, bool accepts_loss) {
  PINTLE_ASSIGN_OR_RETURN(const Installation installation, StartingInstallation(config));
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(installation, {}));
  const Survey survey = SurveyOwnCluster(installation, connector).value_or(Survey());
  return WhyRequestIsOutdated(survey, self, accepts_loss,
                              [&] { return DiagnoseArchiveLead(installation, survey, nullptr); });
}

// Changes `config` if PlanRecover has asked for a recovery that is still needed.
absl::Status TakeRecoveryRequest(Config& config) {
  const auto files = storage::MakePosixFileSystem();
  const std::optional<storage::DataDirIdentity> identity = IdentityOf(config);
  if (!identity || !files->Exists(RequestPath(config))) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(CheckStopped(config));
  const bool fresh = HasFreshRequest(config);
  const std::string request = files->ReadWhole(RequestPath(config)).value_or("");
  PINTLE_RETURN_IF_ERROR(files->Remove(RequestPath(config)));
  PINTLE_RETURN_IF_ERROR(files->SyncFolder(storage::ParentOf(RequestPath(config))));
  files->Remove(RequestTimePath(config)).IgnoreError();

  std::string outdated = "it has expired";
  if (fresh) {
    PINTLE_ASSIGN_OR_RETURN(
        outdated, RecheckRequest(config, identity->member_id, request.ends_with(kAcceptLoss)));
  }
  if (!outdated.empty()) {
    base::LogWarning("ignoring the request of `pintle member recover`: {}", outdated);
    return absl::OkStatus();
  }
  // --force-new-cluster applies once, and this file records an earlier recovery.
  const std::string applied = OwnDataDir(config) + storage::kForcedPath;
  if (files->Exists(applied)) PINTLE_RETURN_IF_ERROR(files->Remove(applied));
  config.is_recovering = !config.force_new_cluster;
  config.force_new_cluster = true;
  config.raise_revision = !request.starts_with(kKeepRevisions);
  config.accept_data_loss = config.accept_data_loss || request.ends_with(kAcceptLoss);
  return absl::OkStatus();
}

absl::Status CheckForcedStart(const Config& config) {
  if (!IsUncheckedForcedStart(config)) return absl::OkStatus();
  if (!IdentityOf(config))
    return RefuseLosses(LossesOfForcedEmptyStart(config, LayoutOf(config).has_etcd_files()));
  // The flag applies only once, so a later start with it recovers nothing.
  if (!config.archive.is_enabled() ||
      storage::MakePosixFileSystem()->Exists(OwnDataDir(config) + storage::kForcedPath))
    return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(CheckStopped(config));
  PINTLE_ASSIGN_OR_RETURN(const Installation installation, StartingInstallation(config));
  Plan plan;
  NoteArchiveLead(DiagnoseArchiveLead(installation, Survey(), nullptr), plan);
  return RefuseLosses(plan.losses);
}

}  // namespace

absl::StatusOr<Plan> PlanRecover(const Installation& installation, const Connector& connector,
                                 RecoverRequest request) {
  const Config& config = installation.config;
  if (const std::optional<replica::Fork> fork = YieldedIn(config))
    return Obstacle(fork->Text(), fork->Advice());
  PINTLE_RETURN_IF_ERROR(CheckWritable(OwnDataDir(config) + storage::kMemberPath));
  const std::optional<storage::DataDirIdentity> identity = IdentityOf(config);
  if (!identity) {
    return Obstacle(
        "found no member's data in " + config.data_dir,
        "Run this command on a surviving member. If none survives, use `pintle snapshot restore`.");
  }
  const RecoveryFacts facts{
      .self = identity->member_id,
      .survey = SurveyIfAnyResponds(installation, connector),
      .is_stopped = CheckStopped(config).ok(),
      .has_fresh_request = HasFreshRequest(config),
      .supervisor = installation.supervisor == nullptr ? "" : installation.supervisor->name()};
  const auto read_archive = [&] {
    const Survey survey = facts.survey.value_or(Survey());
    return DiagnoseArchiveLead(installation, survey, survey.Find(facts.self));
  };
  if (IsServingAlone(facts))
    return Plan{.notes = {"This member is the cluster's only one; nothing to do."}};
  PINTLE_ASSIGN_OR_RETURN(Plan plan, DecideRecovery(config, facts, read_archive));
  plan.steps.push_back({"ask the member to drop all others at its next start",
                        [&config, request] { return WriteRequest(config, request); }});
  if (installation.supervisor == nullptr) {
    plan.notes.emplace_back(
        "Restart the member within ten minutes, without a reboot. Then run `pintle member add` on "
        "each other "
        "machine.");
    return plan;
  }
  plan.steps.push_back(StopStep(installation));
  plan.steps.push_back(StartStep(installation));
  plan.steps.push_back(WaitStep("wait for a leader", *installation.supervisor, connector,
                                config.initial_advertise_peer_urls, identity->cluster_id,
                                [](const Survey& now) -> std::optional<std::string> {
                                  if (now.HasQuorum()) return std::nullopt;
                                  return "the member is replaying its log";
                                }));
  plan.notes.emplace_back(kAfterRecovery);
  return plan;
}

absl::Status PrepareRecovery(Config& config) {
  PINTLE_RETURN_IF_ERROR(TakeRecoveryRequest(config));
  return CheckForcedStart(config);
}

}  // namespace pintle::server::cli
