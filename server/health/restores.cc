#include "server/health/restores.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"

namespace pintle::server::health {
namespace {

// A restored member list has no names yet.
std::string RestoredName(const MemberReport& report) {
  return report.details() == nullptr ? report.label() : report.details()->standing.member.name;
}

// Every release names both revisions when it rejects a peer (replica/peers/peer_greeting.cc).
// 0: the link's error names none for `of`.
int64_t RevisionInLinkError(const MemberReport& from, const MemberReport& to,
                            const MemberReport& of) {
  if (from.details() == nullptr || !from.details()->links.contains(to.member.id)) return 0;
  const std::string& error = from.details()->links.at(to.member.id);
  const std::string words = absl::StrCat("member ", absl::Hex(of.member.id),
                                         " was restored from a snapshot of revision ");
  const size_t start = error.find(words);
  int64_t revision = 0;
  if (start != std::string::npos)
    std::from_chars(error.data() + start + words.size(), error.data() + error.size(), revision);
  return revision;
}

int64_t RestoredRevision(const MemberReport& member, const MemberReport& peer) {
  const int64_t revision = RevisionInLinkError(member, peer, member);
  return revision != 0 ? revision : RevisionInLinkError(peer, member, member);
}

std::string RejoinAdvice(const std::string& name) {
  return absl::StrCat(
      "The others run without it. To rejoin them, stop it and run `pintle member replace ", name,
      "` on its machine.");
}

Finding AwaitingRestore(const Survey& survey, const std::string& name) {
  // The others may know it by another ID.
  const bool others_run =
      survey.HasQuorum() || std::ranges::any_of(survey.members, &MemberReport::is_displaced);
  return Problem(
      "timeline",
      name + " was restored from a backup, and waits for a majority that was restored too",
      others_run
          ? RejoinAdvice(name) + " To go back to the backup, restore the same file on all members."
          : absl::StrCat("Restore the same file or revision on the other members, and start them. "
                         "If they are lost for good, run `pintle member recover` on ",
                         name, "."));
}

std::string RestoreAllAdvice(int64_t revision) {
  return absl::StrCat(
      "stop all members, and restore the same file on each. From an archive, run `pintle snapshot "
      "restore --at ",
      revision, "` on each, with the other arguments as before.");
}

}  // namespace

bool RestoresDiffer(const MemberReport& from, const MemberReport& to) {
  return (from.awaits_restore() || to.awaits_restore()) && RestoredRevision(from, to) != 0 &&
         RestoredRevision(to, from) != 0;
}

Finding DiagnoseRestore(const Survey& survey, const MemberReport& report) {
  const std::string name = RestoredName(report);
  int64_t own = 0;
  std::set<int64_t> revisions;
  std::string others;
  for (const MemberReport& peer : survey.members) {
    if (!RestoresDiffer(report, peer)) continue;
    own = RestoredRevision(report, peer);
    const int64_t theirs = RestoredRevision(peer, report);
    revisions.insert({own, theirs});
    absl::StrAppend(&others, others.empty() ? ", but " : " and ", RestoredName(peer), " to ",
                    theirs == own ? "other data of " : "", "revision ", theirs);
  }
  if (others.empty()) return AwaitingRestore(survey, name);
  const std::string text = absl::StrCat("the members have restored different states: ", name,
                                        " was restored to revision ", own, others);
  if (survey.HasQuorum()) {
    return Problem("timeline", text,
                   absl::StrCat(RejoinAdvice(name), " To continue with its state instead, ",
                                RestoreAllAdvice(own)));
  }
  std::string advice = "To form a cluster, " + RestoreAllAdvice(*revisions.rbegin());
  if (revisions.size() > 1)
    absl::StrAppend(&advice, " If a member's archive lacks that, use ", *revisions.begin(), ".");
  return Problem("timeline", text, advice);
}

}  // namespace pintle::server::health
