#include "server/cli/member/recovery_rules.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/health/quorum_rules.h"

namespace pintle::server::cli {
namespace {

// A member that does not respond cannot be compared with the others. The exception is a member that
// an interrupted run of the command has stopped, since that run has made the comparison.
absl::Status CheckSilentSurvivor(const RecoveryFacts& facts, ReadArchiveLead read_archive) {
  if (facts.has_fresh_request) return absl::OkStatus();
  const std::optional<ArchiveLead> lead = read_archive();
  return Obstacle(
      "this member is not running, so the state of the cluster is unknown",
      absl::StrCat(
          "Start it", facts.supervisor.empty() ? "" : " with " + facts.supervisor,
          ", without waiting until it is ready, and run this command again.",
          lead ? absl::StrCat("\nAlso, ", lead->finding.text, ". ", lead->finding.advice) : ""));
}

// The member that responds is not the process of this data directory. Another advertised URL alone
// does not show that, because the configuration may have changed since the start.
bool RunsElsewhere(const Config& config, const health::Survey& survey,
                   const health::MemberReport& own, bool is_stopped) {
  const auto is_configured = [&](const replica::TimelineStatus& each) {
    return each.member.id == own.member.id && !each.member.peer_urls.empty() &&
           std::ranges::count(config.initial_advertise_peer_urls, each.member.peer_urls.front()) >
               0;
  };
  if (own.details() == nullptr || is_configured(own.details()->timeline_status)) return false;
  return std::ranges::any_of(survey.unlisted, is_configured) || is_stopped;
}

absl::Status CheckMayRecover(const Config& config, const RecoveryFacts& facts,
                             ReadArchiveLead read_archive) {
  if (!facts.survey) return CheckSilentSurvivor(facts, read_archive);
  const health::Survey& survey = *facts.survey;
  PINTLE_ASSIGN_OR_RETURN(const health::MemberReport* own,
                          health::FindSurvivor(survey, facts.self));
  if (!own->responds) return CheckSilentSurvivor(facts, read_archive);
  if (RunsElsewhere(config, survey, *own, facts.is_stopped)) {
    return Obstacle(
        absl::StrCat("this data directory is a copy: ", own->label(), " runs at ", own->url),
        "Run this command there.");
  }
  return health::CheckSurvivor(survey, *own);
}

// The other members may have the only copies of the damaged records.
absl::Status CheckDamage(const health::MemberReport* own, Plan& plan) {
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

void WarnOfSurvivors(const health::Survey& survey, uint64_t self, Plan& plan) {
  for (const health::MemberReport& report : survey.members) {
    if (report.member.id == self && report.has_moved()) {
      plan.warnings.push_back(
          absl::StrCat("this member has moved. After the recovery, run `etcdctl member update ",
                       absl::Hex(self), " --peer-urls=", base::ShellWord(report.url), "`."));
      plan.warnings.emplace_back(
          "if this is a copy of a cluster that still exists, keep their networks apart: when they "
          "meet, that cluster stops unless it has kept serving.");
    }
    const health::MemberReport* own = survey.Find(self);
    if (own == nullptr || &report == own || !report.responds) continue;
    if (own->progress() == nullptr || report.progress() == nullptr ||
        report.progress()->last > own->progress()->last) {
      plan.warnings.push_back(
          absl::StrCat("the log of ", report.label(),
                       " may hold later writes. Keep a copy of its data directory."));
    }
  }
}

}  // namespace

bool IsServingAlone(const RecoveryFacts& facts) {
  return facts.survey && facts.survey->members.size() == 1 &&
         facts.survey->Find(facts.self) != nullptr && facts.survey->HasQuorum();
}

absl::StatusOr<Plan> DecideRecovery(const Config& config, const RecoveryFacts& facts,
                                    ReadArchiveLead read_archive) {
  PINTLE_RETURN_IF_ERROR(CheckMayRecover(config, facts, read_archive));
  Plan plan{.is_dangerous = true};
  if (facts.survey) {
    PINTLE_RETURN_IF_ERROR(CheckDamage(facts.survey->Find(facts.self), plan));
    WarnOfSurvivors(*facts.survey, facts.self, plan);
  }
  plan.warnings.push_back(
      absl::StrCat(config.name, " (", config.data_dir,
                   ") starts a new timeline, without the writes that only "
                   "the other members have. If those are merely cut off and keep serving, ",
                   config.name, " stops when it meets them again."));
  NoteArchiveLead(read_archive(), plan);
  return plan;
}

void NoteArchiveLead(const std::optional<ArchiveLead>& lead, Plan& plan) {
  if (!lead) return;
  if (lead->kind == ArchiveLead::Kind::kForked)
    return plan.warnings.push_back(absl::StrCat(lead->finding.text, ". ", lead->finding.advice));
  plan.losses.push_back({lead->finding.text, lead->finding.advice});
}

std::string RequestStamp(const std::string& boot_id, absl::Time now) {
  return absl::StrCat(boot_id, " ", absl::ToUnixSeconds(now));
}

bool IsRequestFresh(const std::string& stamp, const std::string& boot_id, absl::Time now) {
  constexpr absl::Duration kRequestLifetime = absl::Minutes(10);
  const std::string boot = boot_id + " ";
  int64_t seconds = 0;
  return stamp.starts_with(boot) && absl::SimpleAtoi(stamp.substr(boot.size()), &seconds) &&
         absl::AbsDuration(now - absl::FromUnixSeconds(seconds)) < kRequestLifetime;
}

std::string WhyRequestIsOutdated(const health::Survey& survey, uint64_t self, bool accepts_loss,
                                 ReadArchiveLead read_archive) {
  if (survey.HasQuorum() || MajorityRuns(survey, self))
    return "a majority of the members is running";
  if (accepts_loss) return "";
  const std::optional<ArchiveLead> lead = read_archive();
  return lead && lead->kind == ArchiveLead::Kind::kAhead ? lead->finding.text : "";
}

bool IsUncheckedForcedStart(const Config& config) {
  return config.force_new_cluster && !config.is_recovering && !config.accept_data_loss;
}

std::vector<Loss> LossesOfForcedEmptyStart(const Config& config, bool has_etcd_files) {
  if (has_etcd_files || config.initial_cluster.size() <= 1) return {};
  return {{absl::StrCat("--force-new-cluster would replace the cluster with an empty one: ",
                        config.data_dir, " has no readable data"),
           "Use it on a member that has the data, and remove it here."}};
}

absl::StatusOr<Plan> DecideResume(const std::optional<replica::Fork>& fork,
                                  const std::string& data_dir) {
  if (!fork || fork->outcome == replica::Fork::Outcome::kKeptServing) {
    return Obstacle(
        absl::StrCat("the member in ", data_dir, " has not yielded to another timeline"),
        "Run this command on the members that have stopped; `pintle status` names them.");
  }
  if (!fork->CanResume()) {
    return Obstacle(
        fork->reuses_revisions() && !fork->is_refounding()
            ? "the other history has the quorum, so this one can have none"
            : "the other timeline has taken so many members that this one can have no quorum",
        fork->Advice());
  }
  Plan plan{.is_dangerous = true};
  plan.warnings.push_back(absl::StrCat("once this member's timeline has a quorum, ",
                                       fork->is_refounding()
                                           ? "the cluster of " + fork->other.member.name
                                           : Describe(fork->other.timeline),
                                       " stops. Its members keep their data, but clients no longer "
                                       "see the writes that only it has."));
  return plan;
}

}  // namespace pintle::server::cli
