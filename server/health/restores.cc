#include "server/health/restores.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/shell_word.h"

namespace pintle::server::health {
namespace {

// A restored member list has no names yet.
std::string RestoredName(const MemberReport& report) {
  return report.details() == nullptr ? report.label()
                                     : report.details()->timeline_status.member.name;
}

replica::RestoreOrigin OriginOf(const MemberReport& report) {
  return report.details() == nullptr ? replica::RestoreOrigin() : report.details()->restored;
}

std::string RejoinAdvice(const std::string& name) {
  return absl::StrCat(
      "The others run without it. To rejoin them, stop it and run `pintle member replace ",
      base::ShellWord(name), "` on its machine.");
}

Finding AwaitingRestore(const Survey& survey, const Subject& subject) {
  const std::string& name = subject.name;
  // The others may know it by another ID.
  const bool others_run =
      survey.HasQuorum() || std::ranges::any_of(survey.members, &MemberReport::is_displaced);
  Finding finding = Problem(
      kinds::kRestorePending,
      name + " was restored from a backup, and waits for a majority that was restored too",
      others_run
          ? RejoinAdvice(name) + " To go back to the backup, restore the same file on all members."
          : absl::StrCat("Restore the same file or revision on the other members, and start them. "
                         "If they are lost for good, run `pintle member recover` on ",
                         name, "."),
      subject);
  if (!others_run) finding.remedy = Finding::Remedy::kRecovery;
  return finding;
}

std::string RestoreAllAdvice(int64_t revision) {
  return absl::StrCat(
      "stop all members, and restore the same file on each. From an archive, run `pintle snapshot "
      "restore --at ",
      revision, "` on each, with the other arguments as before.");
}

}  // namespace

bool RestoresDiffer(const MemberReport& from, const MemberReport& to) {
  return (from.awaits_restore() || to.awaits_restore()) && OriginOf(from).is_file() &&
         OriginOf(to).is_file() && OriginOf(from) != OriginOf(to);
}

Finding DiagnoseRestore(const Survey& survey, const MemberReport& report) {
  const std::string name = RestoredName(report);
  const Subject subject{name, report.member.id};
  const int64_t own = OriginOf(report).revision;
  std::set<int64_t> revisions;
  std::string others;
  for (const MemberReport& peer : survey.members) {
    if (!RestoresDiffer(report, peer)) continue;
    const int64_t theirs = OriginOf(peer).revision;
    revisions.insert({own, theirs});
    absl::StrAppend(&others, others.empty() ? ", but " : " and ", RestoredName(peer), " to ",
                    theirs == own ? "other data of " : "", "revision ", theirs);
  }
  if (others.empty()) return AwaitingRestore(survey, subject);
  const std::string text = absl::StrCat("the members have restored different states: ", name,
                                        " was restored to revision ", own, others);
  if (survey.HasQuorum()) {
    return Problem(kinds::kRestoresDiffer, text,
                   absl::StrCat(RejoinAdvice(name), " To continue with its state instead, ",
                                RestoreAllAdvice(own)),
                   subject);
  }
  std::string advice = "To form a cluster, " + RestoreAllAdvice(*revisions.rbegin());
  if (revisions.size() > 1)
    absl::StrAppend(&advice, " If a member's archive lacks that, use ", *revisions.begin(), ".");
  return Problem(kinds::kRestoresDiffer, text, advice, subject);
}

}  // namespace pintle::server::health
