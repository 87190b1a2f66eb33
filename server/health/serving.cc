#include "server/health/serving.h"

#include <algorithm>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/health/diagnosis.h"

namespace pintle::server::health {
namespace {

constexpr char kCredentialsAdvice[] =
    "Give credentials with --user root, or with --cacert, --cert and --key.";

Finding NoQuorum(const Survey& survey) {
  const auto advising = [](Finding::Remedy remedy, std::string advice) {
    Finding finding = Problem(kinds::kNoQuorum, "the cluster has no quorum, and rejects writes",
                              std::move(advice));
    finding.remedy = remedy;
    return finding;
  };
  if (std::ranges::any_of(survey.members, &MemberReport::awaits_restore))
    return advising(Finding::Remedy::kOther, "Finish the restore, or undo it.");
  const MemberReport* survivor = survey.BestSurvivor();
  const bool majority_responds = survey.CountVoters().majority_responds();
  // A member dials only listed URLs, and those of the peers that have reached it.
  const auto moved = std::ranges::count_if(survey.members, &MemberReport::has_moved);
  if (majority_responds && survivor != nullptr && moved > 1) {
    return advising(
        Finding::Remedy::kRecovery,
        absl::StrCat("Members that have moved cannot find each other. Give them their listed "
                     "addresses back. "
                     "Otherwise start the members that are down, and check the disks and the "
                     "network. If that "
                     "does not help, stop all other members, and run `pintle member recover` on ",
                     survivor->label(), "."));
  }
  if (majority_responds || survivor == nullptr) {
    return advising(
        Finding::Remedy::kOther,
        "A majority is running. If this lasts, check the members' disks, the network between "
        "them and their logs.");
  }
  return advising(
      Finding::Remedy::kRecovery,
      absl::StrCat(
          "Start the members that are down, and check that they are not just cut off from here. ",
          moved > 0 ? "If they have moved too, run `pintle member move` on them, or put their "
                      "addresses into this machine's initial-cluster. "
                    : "",
          "If they are lost for good, run `pintle member recover` on ", survivor->label(), "."));
}

void DiagnoseStall(const Survey& survey, const MemberReport& report, std::vector<Finding>& found) {
  const replica::WriteProgress* progress = report.progress();
  if (progress == nullptr || (report.facts && report.facts->disk_full)) return;
  if (progress->sync_stalls() || progress->store_stalls()) {
    found.push_back(Problem(
        kinds::kDiskHangs,
        absl::StrCat("the disk of ", report.label(),
                     " hangs: ", progress->sync_stalls() ? "a WAL sync" : "a write of the store",
                     " has been pending for ",
                     AgeText(progress->sync_stalls() ? progress->sync_wait : progress->store_wait)),
        kHangingDiskAdvice, report.subject()));
  } else if (progress->commit_stalls() && survey.Commits()) {
    found.push_back(Problem(kinds::kMemberStalled,
                            absl::StrCat(report.label(), " has not been able to commit for ",
                                         AgeText(progress->commit_wait)),
                            "Check its log, and the network between it and the leader.",
                            report.subject()));
  }
}

}  // namespace

void DiagnoseWrites(const Survey& survey, std::vector<Finding>& found) {
  if (survey.members.empty()) return;
  if (!survey.HasQuorum()) {
    found.push_back(NoQuorum(survey));
  } else if (!survey.Commits()) {
    std::string text = "writes do not commit, although there is a leader";
    if (survey.write && survey.write->failed())
      absl::StrAppend(&text, " (", survey.write->url, ": ", survey.write->error, ")");
    found.push_back(Problem(kinds::kWritesStalled, text,
                            "A majority must sync each write. Check the members' disks, and the "
                            "network between them."));
  }
  if (survey.write && !survey.write->passed() && !survey.write->failed()) {
    const bool is_denied = survey.write->outcome == Trial::Outcome::kDenied;
    found.push_back(Problem(
        kinds::kWriteUntried,
        absl::StrCat("a write was not tried (", survey.write->error, "), so writes may not commit"),
        is_denied ? kCredentialsAdvice : "Check advertise-client-urls."));
  }
  for (const MemberReport& report : survey.members) DiagnoseStall(survey, report, found);
}

void DiagnoseReads(const Survey& survey, std::vector<Finding>& found) {
  if (!survey.HasQuorum()) return;
  std::map<std::string, std::vector<std::string>> denied;  // the members, by error
  for (const MemberReport& report : survey.members) {
    for (const Trial& read : report.reads) {
      const std::string subject = absl::StrCat("a read through ", report.label(), " at ", read.url);
      if (read.failed()) {
        found.push_back(Problem(kinds::kReadFailed,
                                absl::StrCat(subject, " failed (", read.error, ")"),
                                "Unless another finding explains it, check the firewall, and the "
                                "member's advertise-client-urls and certificate.",
                                report.subject()));
      } else if (read.outcome == Trial::Outcome::kNoOwnRoute) {
        found.push_back(
            Warning(kinds::kReadUntried, absl::StrCat(subject, " was not tried (", read.error, ")"),
                    "Set advertise-client-urls to a TCP address of its own.", report.subject()));
      } else if (!read.passed() && std::ranges::count(denied[read.error], report.label()) == 0) {
        denied[read.error].push_back(report.label());
      }
    }
  }
  for (const auto& [error, names] : denied) {
    found.push_back(Warning(
        kinds::kReadUntried,
        absl::StrCat("reads through ", absl::StrJoin(names, ", "), " were not tried (", error, ")"),
        kCredentialsAdvice));
  }
}

}  // namespace pintle::server::health
