#include "server/health/diagnosis.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/shell_word.h"
#include "server/activity/printable.h"
#include "server/convert/backup/status_text.h"
#include "server/health/agreement.h"
#include "server/health/archive_findings.h"
#include "server/health/causes.h"
#include "server/health/damage.h"
#include "server/health/links.h"
#include "server/health/restores.h"
#include "server/health/serving.h"
#include "server/replica/space_report.h"
#include "server/replica/timelines/comparison.h"

namespace pintle::server::health {
namespace {

using Findings = std::vector<Finding>;

// Members are asked at slightly different moments, so a busy cluster always shows some lag.
constexpr uint64_t kNotableLag = 5000;
constexpr uint64_t kLowDiskBytes = uint64_t{512} << 20;
constexpr char kAfterQuorum[] = "This can be fixed only once the cluster has a quorum.";

// Every remedy that writes needs this. A member knows that it has lost the others before its leader
// steps down.
bool CanWrite(const Survey& survey) {
  return survey.Commits() && (survey.observer.empty() || survey.CountVoters().majority_responds());
}

Finding Unresponsive(const Survey& survey, const MemberReport& report) {
  const std::string name = report.label();
  const std::string urls = absl::StrJoin(report.member.peer_urls, ",");
  if (report.is_displaced) {
    return Problem(kinds::kMemberDisplaced,
                   absl::StrCat("a member of another cluster listens at the address of ", name,
                                " (", urls, ")"),
                   "One side was restored, or started with other settings. Run `pintle status` on "
                   "that machine too.",
                   report.subject());
  }
  if (report.member.name.empty()) {
    return Problem(kinds::kMemberUnstarted, absl::StrCat(name, " (", urls, ") has never started"),
                   CanWrite(survey)
                       ? absl::StrCat("Start it, or drop it with `pintle member remove ",
                                      base::ShellWord(name), "`.")
                       : "Start it.",
                   report.subject());
  }
  const std::string text = survey.observer.empty()
                               ? absl::StrCat(name, " does not respond (", report.error, ")")
                               : absl::StrCat(name, " is unreachable from ", survey.observer);
  if (report.has_tls_error) {
    return Problem(kinds::kMemberUnreachable, text,
                   "Check the certificates and the clocks of its machine and of this machine.",
                   report.subject());
  }
  if (const MemberReport* peer = ConnectedPeer(survey, report)) {
    // A member learns of responses and of connections at different moments, so the two disagree
    // during every restart. Only a command, which asks for both at once, can suspect a copy.
    const char* const advice =
        survey.observer.empty()
            ? " is still connected to it. Check the network from here, and whether it hangs or has "
              "another address. If it is down, a copy runs in its place: stop the copy."
            : " is still connected to it, so it may be restarting or hanging. If this lasts, check "
              "the network, and run `pintle status` on its machine.";
    return Problem(kinds::kMemberUnreachable, text, peer->label() + advice, report.subject());
  }
  return Problem(
      kinds::kMemberUnreachable, text,
      CanWrite(survey)
          ? absl::StrCat("Start it. If its data or machine is lost, run `pintle member replace ",
                         base::ShellWord(name),
                         "` on the machine that takes its place. If it runs, check the network and "
                         "its address.")
          : "Start it, or check the network.",
      report.subject());
}

std::optional<Finding> StateOfMember(const Survey& survey, const MemberReport& report) {
  const std::string name = report.label();
  if (!report.responds) return Unresponsive(survey, report);
  if (report.is_awaited) return std::nullopt;
  if (report.awaits_restore()) return DiagnoseRestore(survey, report);
  if (report.member.promotes_itself) {
    return Warning(kinds::kMemberJoining, name + " is joining, and has no vote yet",
                   "Do not stop another member until it has caught up.", report.subject());
  }
  if (!report.facts) {
    return Warning(kinds::kMemberUnexamined,
                   absl::StrCat("the state of ", name, " cannot be read (", report.error, ")"),
                   "Check that its URLs are reachable, and the flags --cacert, --cert and --key.",
                   report.subject());
  }
  if (report.is_repairing()) {
    return Problem(kinds::kMemberRepairing, name + " is rebuilding its store",
                   "Use the other members, and do not stop one of them until it has finished.",
                   report.subject());
  }
  if (!report.facts->has_leader && survey.HasQuorum()) {
    const auto is_too_old = [](const MemberReport& each) {
      return each.facts && each.facts->is_too_old();
    };
    if (std::ranges::any_of(survey.members, is_too_old)) return std::nullopt;  // that is the cause
    return Problem(kinds::kMemberLeaderless, name + " has no leader",
                   "Check the network between it and the other members.", report.subject());
  }
  if (report.member.name.empty()) {
    return Warning(kinds::kMemberStarting,
                   name + " is starting, and has not published its name and client URLs",
                   "If this lasts, check its log.", report.subject());
  }
  if (survey.LagOf(report) <= kNotableLag) return std::nullopt;
  return Warning(kinds::kMemberLagging,
                 absl::StrCat(name, " is ", survey.LagOf(report), " log entries behind"),
                 "If the lag does not shrink, check its disk and network.", report.subject());
}

Finding Moved(const Survey& survey, const MemberReport& report) {
  return Warning(
      kinds::kMemberMoved,
      absl::StrCat(report.label(), " responds at ", report.url, ", but is listed at ",
                   absl::StrJoin(report.member.peer_urls, ",")),
      absl::StrCat(CanWrite(survey) ? "If it has moved" : "Once the cluster has a quorum",
                   ", run `etcdctl member update ", absl::Hex(report.member.id),
                   " --peer-urls=", base::ShellWord(report.url),
                   "`. If it runs on a copy of the data, stop it instead."),
      report.subject());
}

// One process can respond at several URLs, but advertises the same one at each.
void DiagnoseCopies(const Survey& survey, const MemberReport& report, Findings& found) {
  if (report.details() == nullptr) return;
  const replica::TimelineStatus& listed = report.details()->timeline_status;
  for (const replica::TimelineStatus& other : survey.unlisted) {
    if (other.member.id != listed.member.id || other.timeline.id != listed.timeline.id ||
        other.member.peer_urls == listed.member.peer_urls)
      continue;
    found.push_back(Problem(kinds::kMemberCopied,
                            absl::StrCat("a second process runs as ", report.label(), ", at ",
                                         absl::StrJoin(other.member.peer_urls, ",")),
                            absl::StrCat("Stop it: it disturbs the member at ", report.url, "."),
                            report.subject()));
    return;
  }
}

void DiagnoseDisk(const MemberReport& report, Findings& found) {
  const Details* details = report.details();
  if (report.facts && report.facts->disk_full) {
    found.push_back(Problem(
        kinds::kDiskFull, absl::StrCat("the disk of ", report.label(), " is full"),
        "Free space or enlarge the disk; the member continues by itself.", report.subject()));
  } else if (details != nullptr && details->free_bytes) {
    DiagnoseFreeSpace("the disk of " + report.label(), *details->free_bytes, report.subject(),
                      found);
  }
}

std::string CorruptionAdvice(const Survey& survey) {
  if (survey.members.size() == 1) return "Restore a backup with `pintle snapshot restore FILE`.";
  if (!CanWrite(survey)) return kAfterQuorum;
  return "No majority agrees, so no member repairs itself. Decide which has the correct data, and "
         "replace the others with `pintle member replace NAME`; see docs/troubleshooting.md.";
}

// True: it has named a kind. A member that has just started does not know which has grown.
bool DiagnoseGrowth(const MemberReport& report, Findings& found) {
  if (report.details() == nullptr || report.facts->quota_bytes == 0) return false;
  const replica::SpaceReport& space = report.details()->space;
  const uint64_t percent = 100 * report.facts->used_bytes / report.facts->quota_bytes;
  const auto add = [&](auto make, FindingKind kind, const std::string& escaped, const char* verb) {
    const std::string name = activity::PrintableFromEscaped(escaped);
    const std::string text =
        absl::StrCat("the store has used ", percent, "% of its quota, and ", name, verb);
    found.push_back(make(kind, text, "", {name}));
    AdviseCompaction(
        "Stop the client that writes them, which `pintle top` shows, then delete those that you do "
        "not need and compact",
        found.back());
  };
  for (const std::string& name : space.blocked)
    add(Problem, kinds::kKindBlocked, name, " may not grow");
  if (space.blocked.empty() && !space.fastest_growing.empty())
    add(Warning, kinds::kKindGrowing, space.fastest_growing, " have grown most");
  return !space.blocked.empty() || !space.fastest_growing.empty();
}

void DiagnoseBudgets(const Survey& survey, Findings& found) {
  std::map<std::string, std::pair<int64_t, int64_t>> budgets;
  for (const MemberReport& report : survey.members) {
    if (const Details* details = report.details()) budgets.merge(std::map(details->space.budgets));
  }
  for (const auto& [escaped, bytes] : budgets) {
    const std::string prefix = activity::PrintableFromEscaped(escaped);
    found.push_back(
        Warning(kinds::kBudgetNearlyFull,
                absl::StrCat("the prefix ", prefix, " has used ", backup::HumanBytes(bytes.first),
                             " of its budget of ", backup::HumanBytes(bytes.second)),
                "Delete keys under it and compact, or raise prefix-budget-bytes.", {prefix}));
  }
}

// The members clear their own alarm below this share of the quota too, but only after a while.
bool HasSpaceAgain(const Survey& survey) {
  return std::ranges::none_of(survey.members, [](const MemberReport& each) {
    if (!each.facts) return false;
    const auto quota = static_cast<int64_t>(each.facts->quota_bytes);
    return each.facts->disk_full ||
           (quota > 0 &&
            std::cmp_greater_equal(each.facts->used_bytes,
                                   replica::PercentOf(quota, replica::kClearAlarmPercent)));
  });
}

void DiagnoseStore(const Survey& survey, Findings& found) {
  std::map<std::string, uint64_t> alarms;
  bool nearly_full = false, has_cause = false;
  for (const MemberReport& report : survey.members) {
    if (!report.facts) continue;
    alarms.insert(report.facts->alarms.begin(), report.facts->alarms.end());
    has_cause = has_cause || DiagnoseGrowth(report, found);
    const uint64_t quota = report.facts->quota_bytes;
    nearly_full = nearly_full || (quota > 0 && report.facts->used_bytes > quota / 10 * 8);
  }
  const auto raised = [&](const std::string& type) {
    const MemberReport* by = survey.Find(alarms.at(type));
    return absl::StrCat("alarm ", type, by == nullptr ? "" : ", raised by " + by->label(), ": ");
  };
  if (alarms.contains("NOSPACE") && CanWrite(survey) && HasSpaceAgain(survey)) {
    found.push_back(
        Problem(kinds::kStoreFull,
                raised("NOSPACE") + "the cluster rejects writes, although the store has space now",
                "Run `etcdctl alarm disarm`."));
    found.back().remedy = Finding::Remedy::kDisarm;
  } else if (alarms.contains("NOSPACE") || (nearly_full && !has_cause)) {
    Finding finding =
        alarms.contains("NOSPACE")
            ? Problem(kinds::kStoreFull, raised("NOSPACE") + "the cluster rejects writes",
                      kAfterQuorum)
            : Warning(kinds::kStoreNearlyFull, "the store has used over 80% of its quota",
                      "Raise quota-backend-bytes.");
    if (CanWrite(survey)) AdviseCompaction("Delete keys and compact", finding);
    found.push_back(std::move(finding));
  }
  if (alarms.contains("CORRUPT")) {
    found.push_back(Problem(kinds::kDataDiffers, raised("CORRUPT") + "the members' data differs",
                            CorruptionAdvice(survey)));
  }
}

void DiagnoseContentChecks(const Survey& survey, Findings& found) {
  if (survey.CountVoters().total < 2 || !survey.HasQuorum()) return;
  for (const MemberReport& report : survey.members) {
    const Details* details = report.details();
    if (details == nullptr || !report.votes() || details->check_interval <= absl::ZeroDuration())
      continue;
    // A check of a large store takes its time, and a new leader may have started to count later.
    const absl::Duration age = details->check_age.value_or(details->uptime);
    if (age <= 3 * details->check_interval + absl::Hours(1)) continue;
    found.push_back(
        Warning(kinds::kCheckOverdue,
                absl::StrCat("the content of ", report.label(),
                             " has not been compared with the other members for ", AgeText(age)),
                "Corruption could go unnoticed. Check the members' logs and disks, and "
                "that all have the same corrupt-check-time.",
                report.subject()));
  }
}

// A member that does not respond may have sent a later backup.
void DiagnoseBackups(const Survey& survey, Findings& found) {
  constexpr absl::Duration kDefaultMaxAge = absl::Hours(48);
  constexpr absl::Duration kMaxAgeWithoutArchive = absl::Hours(24);
  const std::optional<absl::Duration> age = survey.LastBackupAge();
  absl::Duration allowed = absl::InfiniteDuration();
  absl::Duration cluster_age;
  for (const MemberReport& report : survey.members) {
    const Details* details = report.details();
    if (details == nullptr) return;
    if (details->backup_max_age > absl::ZeroDuration())
      allowed = std::min(allowed, details->backup_max_age);
    cluster_age = std::max({cluster_age, details->uptime, details->data_dir_age});
  }
  // An archive that cannot restore anything is a problem of its own.
  const bool has_archive = survey.BestArchive() != nullptr;
  if (!has_archive && allowed <= kDefaultMaxAge) allowed = std::min(allowed, kMaxAgeWithoutArchive);
  if (!age && !has_archive && cluster_age > allowed) {
    found.push_back(
        Warning(kinds::kNoBackup,
                absl::StrCat("the cluster has had neither a backup nor an archive for ",
                             AgeText(cluster_age)),
                "Set `archive`, or run `systemctl enable --now pintle-backup.timer`; "
                "see docs/backup.md. If the data needs no backup, set backup-max-age to 0."));
  }
  if (!age || *age <= allowed) return;
  found.push_back(Warning(kinds::kBackupOld,
                          absl::StrCat("the last backup is ", AgeText(*age), " old"),
                          "Check what takes the backups, such as `systemctl status pintle-backup`. "
                          "If they are meant to be rarer, raise backup-max-age."));
}

// A member stops only for a side that has a quorum, and that it finds at a listed URL.
void DiagnoseHistories(const Survey& survey, const MemberReport& report, Findings& found) {
  if (report.details() == nullptr || report.details()->timeline_status.in_step) return;
  // Stopping it would lose the writes that its disk has yet to take. That has its own finding.
  if (const auto* log = report.progress(); log && log->synced_index < log->committed.index) return;
  const replica::TimelineStatus& own = report.details()->timeline_status;
  const auto rival = std::ranges::find_if(survey.members, [&](const MemberReport& each) {
    if (each.details() == nullptr) return false;
    const replica::TimelineStatus& other = each.details()->timeline_status;
    return (other.in_step || !survey.HasQuorum()) && other.is_complete &&
           other.timeline.id == own.timeline.id && HaveForked(other, own);
  });
  const MemberReport* survivor = survey.BestSurvivor();
  if (rival == survey.members.end() || (!survey.HasQuorum() && &report != survivor)) return;
  const std::string name = report.label();
  found.push_back(Problem(
      kinds::kHistoryDiverged,
      absl::StrCat(name, " has committed other writes than ", rival->label()),
      survey.HasQuorum()
          ? absl::StrCat("Stop it, and run `pintle member replace ", base::ShellWord(name),
                         "` on its machine; that saves its writes as a backup first.")
          : absl::StrCat("Start the members that are down. If that gives no quorum, stop all other "
                         "members, and run `pintle member recover` on ",
                         name, ". Their writes are saved as backups when you add them again."),
      report.subject()));
  if (!survey.HasQuorum()) found.back().remedy = Finding::Remedy::kRecovery;
}

// As after its disk was rolled back to before the fork.
bool ServesAgain(const Survey& survey, uint64_t member, const replica::TimelineStatus& beside) {
  const MemberReport* report = survey.Find(member);
  const Details* details = report == nullptr ? nullptr : report->details();
  return details != nullptr && details->timeline_status.in_step &&
         details->timeline_status.timeline.id == beside.timeline.id &&
         !HaveForked(details->timeline_status, beside);
}

void DiagnoseTimelines(const Survey& survey, Findings& found) {
  const std::vector<replica::TimelineStatus> timelines = survey.Timelines();
  if (timelines.size() > 1) {
    const auto describe = [&](std::string* out, const replica::TimelineStatus& each) {
      const replica::TimelineStatus& other = timelines[&each == &timelines.front() ? 1 : 0];
      absl::StrAppend(out, each.member.name, " is on ", Describe(each.timeline), ", with ",
                      WritesOnlyIn(each, other).Text(), " that only it has");
    };
    found.push_back(Problem(
        kinds::kClusterSplit, "the cluster has split: " + absl::StrJoin(timelines, "; ", describe),
        "Restore the network between them. One timeline then stops, and both keep their "
        "data. If both keep running, stop all members of one, and run `pintle member "
        "replace` with its own name on each; that saves its writes as a backup first."));
  }
  std::set<std::string> seen;  // every member of the timeline has the same advice
  for (const MemberReport& report : survey.members) {
    const Details* details = report.details();
    if (details != nullptr && details->fork &&
        !ServesAgain(survey, details->stopped_member, details->timeline_status) &&
        seen.insert(details->fork->advice).second)
      found.push_back(*details->fork);
  }
}

// Its replacement is one of the two ways out, which the timeline's finding explains.
bool HasYielded(const Survey& survey, const MemberReport& report) {
  return !report.responds && std::ranges::any_of(survey.members, [&](const MemberReport& each) {
    return each.details() != nullptr && each.details()->fork &&
           each.details()->stopped_member == report.member.id;
  });
}

}  // namespace

std::vector<Finding> Diagnose(const Survey& survey) {
  Findings found;
  DiagnoseTimelines(survey, found);
  DiagnoseWrites(survey, found);
  for (const MemberReport& report : survey.members) {
    if (HasYielded(survey, report)) {
      found.push_back(Problem(kinds::kMemberYielded,
                              report.label() + " has stopped, because timelines met",
                              "It cannot start until you choose one of the two timelines. If only "
                              "a copy of it has stopped, start the original.",
                              report.subject()));
    } else if (std::optional<Finding> state = StateOfMember(survey, report)) {
      found.push_back(*std::move(state));
    }
    if (std::optional<Finding> damage = DiagnoseDamage(survey, report, /*note=*/""))
      found.push_back(*std::move(damage));
    if (report.has_moved()) found.push_back(Moved(survey, report));
    DiagnoseCopies(survey, report, found);
    DiagnoseHistories(survey, report, found);
    DiagnoseDisk(report, found);
  }
  DiagnoseLinks(survey, found);
  DiagnoseReads(survey, found);
  DiagnoseStore(survey, found);
  DiagnoseBudgets(survey, found);
  DiagnoseAgreement(survey, found);
  DiagnoseContentChecks(survey, found);
  DiagnoseBackups(survey, found);
  DiagnoseArchive(survey, found);
  for (const Finding& each : found) {
    PINTLE_CHECK(!each.kind.name.empty(), "scripts tell findings apart by their kinds");
    PINTLE_CHECK(each.level != Finding::Level::kOk, "a healthy cluster has no findings");
  }
  SortProblemsFirst(found);
  return found;
}

bool IsHealthy(const Survey& survey, const std::vector<Finding>& findings) {
  // Neither the place of the backups nor a client's certificate is part of the cluster itself.
  const auto is_outside = [](const Finding& each) {
    return each.kind.is_about_backup_location() ||
           (each.kind == kinds::kClientCertificateExpiring && !each.is_problem());
  };
  return survey.write && survey.write->passed() && std::ranges::all_of(findings, is_outside);
}

void DiagnoseFreeSpace(const std::string& disk, uint64_t free_bytes, const Subject& subject,
                       std::vector<Finding>& found) {
  if (free_bytes >= kLowDiskBytes) return;
  found.push_back(Warning(kinds::kDiskNearlyFull,
                          absl::StrCat(disk, " has only ", backup::HumanBytes(free_bytes), " free"),
                          "Free space or enlarge the disk.", subject));
}

void SortProblemsFirst(std::vector<Finding>& findings) {
  std::stable_partition(findings.begin(), findings.end(),
                        [](const Finding& each) { return each.is_problem(); });
}

std::string AgeText(absl::Duration age) {
  if (age < absl::Minutes(2)) return absl::StrCat(absl::ToInt64Seconds(age), " s");
  if (age < absl::Hours(2)) return absl::StrCat(absl::ToInt64Minutes(age), " minutes");
  if (age < absl::Hours(48)) return absl::StrCat(absl::ToInt64Hours(age), " hours");
  return absl::StrCat(absl::ToInt64Hours(age) / 24, " days");
}

}  // namespace pintle::server::health
