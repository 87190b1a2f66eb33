#include "server/health/archive_findings.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "server/health/diagnosis.h"

namespace pintle::server::health {
namespace {

// An idle cluster writes once a minute, and a follower learns of that within another.
constexpr absl::Duration kMaxArchiveAge = absl::Minutes(3);
constexpr absl::Duration kGapIsNewsFor = absl::Hours(24);

void DiagnoseArchivingMember(const MemberReport& member, std::set<std::string>& others,
                             std::vector<Finding>& found) {
  const archive::Report& report = *member.details()->archive;
  others.insert(report.others.begin(), report.others.end());
  if (!report.error.empty()) {
    found.push_back(Warning(
        kinds::kArchiveFailing,
        absl::StrCat(member.label(), " cannot update the archive: ", report.error),
        "Check the location and the credentials. Writes go on, and are archived later unless that "
        "takes too long.",
        member.subject()));
  }
  if (!report.retention_error.empty()) {
    found.push_back(
        Warning(kinds::kRetentionFailing,
                absl::StrCat(member.label(),
                             " cannot remove old files from the archive: ", report.retention_error),
                "The archive grows meanwhile. Allow deletions, or set archive-retention to 0.",
                member.subject()));
  }
}

void DiagnoseRestorableTimes(const Survey& survey, const Details& best,
                             std::vector<Finding>& found) {
  const archive::Report& report = *best.archive;
  const absl::Duration age = best.archive_age.value_or(best.uptime);
  if (age > kMaxArchiveAge && survey.HasQuorum()) {
    const std::string text = report.newest
                                 ? absl::StrCat("the archive is ", AgeText(age), " behind")
                                 : "the archive cannot restore anything yet";
    found.push_back(report.is_writing_base && report.error.empty()
                        ? Warning(kinds::kArchiveBehind, text, "A base is being written.")
                        : Problem(kinds::kArchiveBehind, text,
                                  "Newer writes would be lost with the machines. Check the "
                                  "location, and the leader's log."));
  }
  for (const archive::Gap& gap : report.gaps) {
    if (!report.newest || report.newest->time - gap.to.time > kGapIsNewsFor) continue;
    found.push_back(
        Warning(kinds::kArchiveGap,
                absl::StrCat("the archive has a gap from ", replica::UtcText(gap.from.time), " to ",
                             replica::UtcText(gap.to.time)),
                "Those times cannot be restored; later ones can. The members' logs say "
                "why. This warning ends after a day."));
  }
}

}  // namespace

void DiagnoseArchive(const Survey& survey, std::vector<Finding>& found) {
  bool is_wanted = false;
  bool is_location_known = false;
  bool leaves_machine = false;
  bool leaves_unencrypted = false;
  std::set<std::string> others;
  for (const MemberReport& member : survey.members) {
    const Details* details = member.details();
    is_wanted = is_wanted || (details != nullptr && details->wants_archive);
    if (details == nullptr || !details->archive) continue;
    DiagnoseArchivingMember(member, others, found);
    const std::optional<bool> leaves = details->archive->leaves_machine;
    if (!leaves.has_value()) continue;
    is_location_known = true;
    leaves_machine |= *leaves;
    leaves_unencrypted |= *leaves && !details->archive->is_encrypted;
  }
  const Details* const best = survey.BestArchive();
  if (best == nullptr) {
    if (!is_wanted) return;
    return found.push_back(Warning(
        kinds::kNoArchive, "there is no archive, so writes are lost with the machines",
        "Set `archive`; see docs/archive.md. If you have other backups, set it to `none`."));
  }
  DiagnoseRestorableTimes(survey, *best, found);
  if (!others.empty()) {
    found.push_back(Warning(
        kinds::kArchiveShared,
        "another cluster has written to the archive's location: " + absl::StrJoin(others, ", "),
        "Their files do not mix, but a restore must name the series. Give each its own location."));
  }
  if (is_location_known && !leaves_machine) {
    found.push_back(Warning(kinds::kArchiveLocal,
                            "the archive stays on the machine, and is lost with it",
                            "Use an S3 bucket or a network file system."));
  }
  if (leaves_unencrypted) {
    found.push_back(Warning(kinds::kArchiveUnencrypted,
                            "Secrets leave the machine: the archive is not encrypted",
                            "Set archive-key-file, and keep a copy of the key elsewhere."));
  }
}

std::string ArchiveSummary(const Survey& survey) {
  const Details* const best = survey.BestArchive();
  if (best == nullptr) return "none";
  const archive::Report& report = *best->archive;
  if (!report.oldest || !report.newest) return "no member knows yet what can be restored";
  const size_t gaps = report.gaps.size();
  return absl::StrCat(
      "restorable from ", replica::UtcText(report.oldest->time), " to ",
      replica::UtcText(report.newest->time), " (revision ", report.newest->revision, "), ",
      gaps == 0 ? "without gaps" : absl::StrCat("with ", gaps, gaps == 1 ? " gap" : " gaps"));
}

}  // namespace pintle::server::health
