#include "server/tools/procedures/findings.h"

#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/backup/status_text.h"
#include "server/tools/procedures/keyring_update.h"

namespace pintle::server::tools {
namespace {

using Findings = std::vector<Finding>;

// Members are asked at slightly different moments, so a busy cluster always shows some lag.
constexpr uint64_t kNotableLag = 5000;
constexpr uint64_t kLowDiskBytes = uint64_t{512} << 20;
constexpr absl::Duration kExpiryWarning = absl::Hours(30 * 24);

void DiagnoseQuorum(const Survey& survey, Findings& found) {
  if (survey.members.empty() || survey.HasQuorum()) return;
  const MemberReport* newest = survey.Newest();
  const std::string advice = survey.CountVoters().majority_responds() || newest == nullptr
                                 ? "A majority is running. If this lasts, check the network "
                                   "between the members and their logs."
                                 : absl::StrCat(
                                       "Start the members that are down. If they are lost for "
                                       "good, run `pintle member recover` on ",
                                       newest->label(), ".");
  found.push_back({Finding::Level::kProblem, "cluster",
                   "the cluster has no quorum, and rejects writes", advice});
}

void DiagnoseMember(const Survey& survey, const MemberReport& report, Findings& found) {
  const std::string name = report.label();
  if (report.member.name.empty() && !report.responds) {
    found.push_back(
        {Finding::Level::kProblem, "cluster",
         absl::StrCat(name, " (", absl::StrJoin(report.member.peer_urls, ","),
                      ") has never started"),
         survey.HasQuorum()
             ? absl::StrCat("Start it, or drop it with `pintle member remove ", name, "`.")
             : "Start it."});
  } else if (!report.responds) {
    found.push_back(
        {Finding::Level::kProblem, "cluster",
         absl::StrCat(name, " does not respond (", report.error, ")"),
         survey.HasQuorum()
             ? absl::StrCat("Start it. If its data or machine is lost, run `pintle member replace ",
                            name, "` on the machine that takes its place.")
             : "Start it."});
  } else if (report.member.promotes_itself) {
    found.push_back({Finding::Level::kWarning, "cluster", name + " is joining, and has no vote yet",
                     "Do not stop another member until it has caught up."});
  } else if (!report.metrics) {
    found.push_back({Finding::Level::kWarning, "cluster",
                     absl::StrCat("the metrics of ", name, " cannot be read (", report.error, ")"),
                     "Check that its client URL is reachable and serves HTTP, and the flags "
                     "--cacert, --cert and --key."});
  } else if (report.metrics->disk_full) {
    found.push_back({Finding::Level::kProblem, "cluster",
                     absl::StrCat("the disk of ", name, " is full"),
                     "Free space or enlarge the disk; the member continues by itself."});
  } else if (!report.metrics->has_leader && survey.HasQuorum()) {
    found.push_back({Finding::Level::kProblem, "cluster", name + " has no leader",
                     "Check the network between it and the other members."});
  } else if (survey.LagOf(report) > kNotableLag) {
    found.push_back({Finding::Level::kWarning, "cluster",
                     absl::StrCat(name, " is ", survey.LagOf(report), " log entries behind"),
                     "If the lag does not shrink, check its disk and network."});
  }
}

void DiagnoseStore(const Survey& survey, Findings& found) {
  std::set<std::string> alarms;
  bool nearly_full = false;
  for (const MemberReport& report : survey.members) {
    if (!report.metrics) continue;
    alarms.insert(report.metrics->alarms.begin(), report.metrics->alarms.end());
    const uint64_t quota = report.metrics->quota_bytes;
    nearly_full = nearly_full || (quota > 0 && report.metrics->used_bytes > quota / 10 * 8);
  }
  const std::string make_room =
      "Delete keys and compact, or raise quota-backend-bytes (docs/operations.md, \"No space\").";
  if (alarms.contains("NOSPACE")) {
    found.push_back({Finding::Level::kProblem, "cluster",
                     "alarm NOSPACE: the cluster rejects writes",
                     make_room + " Also check the members' disks."});
  } else if (nearly_full) {
    found.push_back({Finding::Level::kWarning, "cluster",
                     "the store has used over 80% of its quota", make_room});
  }
  if (alarms.contains("CORRUPT")) {
    found.push_back({Finding::Level::kProblem, "cluster",
                     "alarm CORRUPT: the members' data differs",
                     "`etcdctl alarm list` names the member; see docs/troubleshooting.md."});
  }
}

void DiagnoseReleases(const Survey& survey, Findings& found) {
  std::map<std::string, std::vector<std::string>> releases;
  for (const MemberReport& report : survey.members) {
    if (report.metrics) releases[report.metrics->ReleaseText()].push_back(report.label());
  }
  if (releases.size() < 2) return;
  const std::string text = absl::StrJoin(releases, "; ", [](std::string* out, const auto& each) {
    absl::StrAppend(out, absl::StrJoin(each.second, ", "), ": ", each.first);
  });
  found.push_back({Finding::Level::kWarning, "cluster",
                   absl::StrCat("the members run different releases (", text, ")"),
                   "Finish the upgrade, one member at a time."});
}

const char* RenewalAdvice(CertificateReport::Renewal renewal) {
  switch (renewal) {
    case CertificateReport::Renewal::kByMember:
      return "Restart the member, which renews it.";
    case CertificateReport::Renewal::kByRotation:
      return "Rotate the keys (docs/keys.md).";
    case CertificateReport::Renewal::kByOperator:
      break;
  }
  return "Replace the file; the member reloads it without a restart.";
}

void DiagnoseMachine(const Survey& survey, const MachineReport& machine, absl::Time now,
                     Findings& found) {
  for (const DiskReport& disk : machine.disks) {
    if (disk.free_bytes >= kLowDiskBytes) continue;
    found.push_back({Finding::Level::kWarning, "cluster",
                     absl::StrCat("this machine's ", disk.name, " has only ",
                                  backup::HumanBytes(disk.free_bytes), " free"),
                     "Free space or enlarge the disk."});
  }
  for (const CertificateReport& certificate : machine.certificates) {
    const absl::Duration left = certificate.expires - now;
    if (left > kExpiryWarning) continue;
    const bool expired = left <= absl::ZeroDuration();
    const std::string when =
        expired ? "has expired"
                : absl::StrCat("expires in ", absl::ToInt64Hours(left) / 24, " days");
    found.push_back({expired ? Finding::Level::kProblem : Finding::Level::kWarning, "cluster",
                     absl::StrCat("this machine's ", certificate.name, " ", when),
                     RenewalAdvice(certificate.renewal)});
  }
  if (machine.forces_new_cluster) {
    found.push_back({Finding::Level::kWarning, "cluster",
                     "this member's configuration has force-new-cluster",
                     "Remove the setting: a restart could drop all other members."});
  }
  if (!survey.HasQuorum()) return;
  if (machine.identity && survey.FindByData(*machine.identity) == nullptr) {
    found.push_back({Finding::Level::kProblem, "cluster",
                     "this machine's data belongs to none of these members",
                     "It was removed, or was started with a copy of a member's files. To join the "
                     "cluster, run `pintle member add`."});
    return;
  }
  if (!machine.keyring) return;
  const keyring::Members current = MembersFor(*machine.keyring, survey.list);
  if (!current.contains(machine.keyring->member)) {
    found.push_back({Finding::Level::kWarning, "cluster",
                     absl::StrCat("this machine's ", machine.name, " is not a member"),
                     "To join the cluster, run `pintle member add`."});
  } else if (current != machine.keyring->members) {
    found.push_back({Finding::Level::kWarning, "cluster",
                     "this machine's keyring lists other members than the cluster has",
                     "Once all members have joined, run `pintle member sync`."});
  }
}

}  // namespace

std::vector<Finding> Diagnose(const Survey& survey, const MachineReport& machine, absl::Time now) {
  Findings found;
  DiagnoseQuorum(survey, found);
  for (const MemberReport& report : survey.members) DiagnoseMember(survey, report, found);
  DiagnoseStore(survey, found);
  DiagnoseReleases(survey, found);
  DiagnoseMachine(survey, machine, now, found);
  std::stable_sort(found.begin(), found.end(), [](const Finding& a, const Finding& b) {
    return a.is_problem() && !b.is_problem();
  });
  return found;
}

}  // namespace pintle::server::tools
