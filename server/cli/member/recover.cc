// Recovery from quorum loss. The command leaves a request in the data directory, and the member's
// next start acts on it as on --force-new-cluster. That start checks again, and the request
// expires, so an abandoned recovery cannot later evict members that have come back.
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/log.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/cli/host/data_files.h"
#include "server/cli/member/archive_lead.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/member/procedures.h"
#include "server/health/quorum_rules.h"
#include "server/replica/clock.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::cli {
namespace {

constexpr absl::Duration kRequestLifetime = absl::Minutes(10);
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
      WriteForMembersUser(RequestTimePath(config),
                          absl::StrCat(clock.BootId(), " ", absl::ToUnixSeconds(clock.Now()))));
  return WriteForMembersUser(RequestPath(config),
                             absl::StrCat(request.keeps_revisions ? kKeepRevisions : "",
                                          request.accepts_loss ? kAcceptLoss : ""));
}

// A reboot ends the request: no clock can be trusted to say how long it took.
bool HasFreshRequest(const Config& config) {
  const auto files = storage::MakePosixFileSystem();
  const std::string text = files->ReadWhole(RequestTimePath(config)).value_or("");
  const replica::SteadyClock clock;
  const std::string boot = clock.BootId() + " ";
  int64_t seconds = 0;
  return files->Exists(RequestPath(config)) && text.starts_with(boot) &&
         absl::SimpleAtoi(text.substr(boot.size()), &seconds) &&
         absl::AbsDuration(clock.Now() - absl::FromUnixSeconds(seconds)) < kRequestLifetime;
}

absl::Status CheckMayRecoverStopped(const Installation& installation, const Survey& survey,
                                    uint64_t self) {
  // An interrupted run has stopped the member after the checks.
  if (HasFreshRequest(installation.config)) return absl::OkStatus();
  const auto lead = DiagnoseArchiveLead(installation, survey, survey.Find(self));
  return Obstacle(
      "this member is not running, so the state of the cluster is unknown",
      absl::StrCat(
          "Start it",
          installation.supervisor == nullptr ? "" : " with " + installation.supervisor->name(),
          ", without waiting until it is ready, and run this command again.",
          lead ? absl::StrCat("\nAlso, ", lead->finding.text, ". ", lead->finding.advice) : ""));
}

// The member that responds is not the process of this data directory. Another advertised URL alone
// does not show that, because the configuration may have changed since the start.
bool RunsElsewhere(const Config& config, const Survey& survey, const MemberReport& own) {
  const auto is_configured = [&](const replica::TimelineStatus& each) {
    return each.member.id == own.member.id && !each.member.peer_urls.empty() &&
           std::ranges::count(config.initial_advertise_peer_urls, each.member.peer_urls.front()) >
               0;
  };
  if (own.details() == nullptr || is_configured(own.details()->timeline_status)) return false;
  return std::ranges::any_of(survey.unlisted, is_configured) || CheckStopped(config).ok();
}

absl::Status CheckMayRecover(const Installation& installation, const absl::StatusOr<Survey>& survey,
                             uint64_t self) {
  if (!survey.ok()) return CheckMayRecoverStopped(installation, Survey(), self);
  PINTLE_ASSIGN_OR_RETURN(const MemberReport* own, health::FindSurvivor(*survey, self));
  if (!own->responds) return CheckMayRecoverStopped(installation, *survey, self);
  if (RunsElsewhere(installation.config, *survey, *own)) {
    return Obstacle(
        absl::StrCat("this data directory is a copy: ", own->label(), " runs at ", own->url),
        "Run this command there.");
  }
  return health::CheckSurvivor(*survey, *own);
}

// The other members may have the only copies of the damaged records.
absl::Status CheckDamage(const MemberReport* own, Plan& plan) {
  if (own == nullptr || own->details() == nullptr) return absl::OkStatus();
  const health::Damage& damage = own->details()->damage;
  if (damage.stops_member() || own->is_repairing()) {
    return Obstacle("this member's store is too damaged to serve alone",
                    "Start any other member, so that this one can repair itself. Or stop it, run "
                    "`pintle salvage FILE`, and restore that backup.");
  }
  if (damage.any()) {
    plan.losses.push_back(
        {"this member's store is damaged, and the members that a recovery drops can no longer "
         "repair it",
         "`pintle status` lists the keys. Start any other member, so that this one can repair "
         "itself. Or stop it, run `pintle salvage FILE`, and restore that backup."});
  }
  return absl::OkStatus();
}

void WarnOfSurvivors(const Survey& survey, uint64_t self, Plan& plan) {
  for (const MemberReport& report : survey.members) {
    if (report.member.id == self && report.has_moved()) {
      plan.warnings.push_back(
          absl::StrCat("this member has moved. After the recovery, run `etcdctl member update ",
                       absl::Hex(self), " --peer-urls=", base::ShellWord(report.url), "`."));
      plan.warnings.emplace_back(
          "if this is a copy of a cluster that still exists, keep their networks apart: when they "
          "meet, that cluster stops unless it has kept serving.");
    }
    const MemberReport* own = survey.Find(self);
    if (own == nullptr || &report == own || !report.responds) continue;
    if (own->progress() == nullptr || report.progress() == nullptr ||
        report.progress()->last > own->progress()->last) {
      plan.warnings.push_back(
          absl::StrCat("the log of ", report.label(),
                       " may hold later writes. Keep a copy of its data directory."));
    }
  }
}

void CheckArchive(const Installation& installation, const Survey& survey, uint64_t self,
                  Plan& plan) {
  const auto lead = DiagnoseArchiveLead(installation, survey, survey.Find(self));
  if (!lead) return;
  if (lead->kind == ArchiveLead::Kind::kForked)
    return plan.warnings.push_back(absl::StrCat(lead->finding.text, ". ", lead->finding.advice));
  plan.losses.push_back({lead->finding.text, lead->finding.advice});
}

absl::StatusOr<Installation> StartingInstallation(const Config& config) {
  Installation installation{.config = config};
  if (!config.keyring.empty()) {
    PINTLE_ASSIGN_OR_RETURN(installation.keyring, keyring::ReadKeyring(config.keyring));
  }
  return installation;
}

// Empty: the request still holds. The other members may have run again since it was made.
absl::StatusOr<std::string> WhyRequestIsOutdated(const Config& config, uint64_t self,
                                                 bool accepts_loss) {
  PINTLE_ASSIGN_OR_RETURN(const Installation installation, StartingInstallation(config));
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(installation, {}));
  const absl::StatusOr<Survey> survey = SurveyOwnCluster(installation, connector);
  if (survey.ok() && (survey->HasQuorum() || MajorityRuns(*survey, self)))
    return "a majority of the members is running";
  if (accepts_loss) return "";
  const auto lead = DiagnoseArchiveLead(installation, survey.value_or(Survey()), nullptr);
  return lead && lead->kind == ArchiveLead::Kind::kAhead ? lead->finding.text : "";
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
    PINTLE_ASSIGN_OR_RETURN(outdated, WhyRequestIsOutdated(config, identity->member_id,
                                                           request.ends_with(kAcceptLoss)));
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

// For the flag itself, which no command has checked.
absl::Status CheckForcedStart(const Config& config) {
  if (!config.force_new_cluster || config.is_recovering || config.accept_data_loss)
    return absl::OkStatus();
  const std::optional<storage::DataDirIdentity> identity = IdentityOf(config);
  if (!identity && !LayoutOf(config).has_etcd_files() && config.initial_cluster.size() > 1) {
    return RefuseLosses(
        {{absl::StrCat("--force-new-cluster would replace the cluster with an empty one: ",
                       config.data_dir, " has no readable data"),
          "Use it on a member that has the data, and remove it here."}});
  }
  if (!identity || !config.archive.is_enabled() ||
      storage::MakePosixFileSystem()->Exists(OwnDataDir(config) + storage::kForcedPath))
    return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(CheckStopped(config));
  PINTLE_ASSIGN_OR_RETURN(const Installation installation, StartingInstallation(config));
  Plan plan;
  CheckArchive(installation, Survey(), identity->member_id, plan);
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
  const uint64_t self = identity->member_id;
  const absl::StatusOr<Survey> survey = SurveyOwnCluster(installation, connector);
  if (survey.ok() && survey->members.size() == 1 && survey->Find(self) != nullptr &&
      survey->HasQuorum())
    return Plan{.notes = {"This member is the cluster's only one; nothing to do."}};
  PINTLE_RETURN_IF_ERROR(CheckMayRecover(installation, survey, self));

  Plan plan{.is_dangerous = true};
  if (survey.ok()) PINTLE_RETURN_IF_ERROR(CheckDamage(survey->Find(self), plan));
  if (survey.ok()) WarnOfSurvivors(*survey, self, plan);
  plan.warnings.push_back(
      absl::StrCat(config.name, " (", config.data_dir,
                   ") starts a new timeline, without the writes that only "
                   "the other members have. If those are merely cut off and keep serving, ",
                   config.name, " stops when it meets them again."));
  CheckArchive(installation, survey.value_or(Survey()), self, plan);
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
