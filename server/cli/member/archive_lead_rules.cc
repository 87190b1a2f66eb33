#include "server/cli/member/archive_lead_rules.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/advice.h"

namespace pintle::server::cli {
namespace {

// Empty: no missing file hides writes.
std::string MissingFileAdvice(const archive::Lead& lead) {
  if (lead.unrestorable_revision == 0) return "";
  return absl::StrCat("The writes up to revision ", lead.unrestorable_revision,
                      " can be restored only if you first put back the file that `pintle archive "
                      "verify --offline --series ",
                      lead.series, "` names.");
}

std::optional<ArchiveLead> DiagnoseForks(const archive::Lead& lead, const std::string& name) {
  if (lead.forks.empty()) return std::nullopt;
  return ArchiveLead{
      ArchiveLead::Kind::kForked,
      health::Warning(health::kinds::kArchiveAhead,
                      absl::StrCat("a history that has forked from ", name, "'s has writes in ",
                                   "the series ", absl::StrJoin(lead.forks, ", ")),
                      "If that is a copy of this cluster, do nothing. If the lost members' disks "
                      "were rolled back, they have acknowledged those writes: `pintle snapshot "
                      "restore --series NAME` continues with them instead.")};
}

}  // namespace

std::optional<ArchiveLead> DescribeArchiveLead(const absl::StatusOr<archive::Lead>& lead,
                                               const std::string& name, bool has_supervisor) {
  if (!lead.ok()) {
    const std::string advice = base::AdviceOf(lead.status());
    return ArchiveLead{
        ArchiveLead::Kind::kUnread,
        health::Warning(
            health::kinds::kArchiveUnchecked,
            absl::StrCat("the archive was not checked (", lead.status().message(),
                         "), so it may have writes that ", name, " lacks"),
            !advice.empty()
                ? advice
                : "Mount it, or make it readable from this machine. `pintle archive list` "
                  "shows where it ends.")};
  }
  const std::string missing = MissingFileAdvice(*lead);
  if (lead->count.writes == 0 && !lead->has_later_users) {
    if (missing.empty()) return DiagnoseForks(*lead, name);
    return ArchiveLead{
        ArchiveLead::Kind::kAhead,
        health::Warning(health::kinds::kArchiveAhead,
                        absl::StrCat("the archive is ahead of ", name, ", which has revision ",
                                     lead->survivors_revision, ", but a file is missing"),
                        missing)};
  }
  return ArchiveLead{
      ArchiveLead::Kind::kAhead,
      health::Problem(
          health::kinds::kArchiveAhead,
          absl::StrCat(
              "the archive is ahead of ", name, " by ",
              lead->count.writes > 0 ? lead->count.Text() : "changes of etcd's users or roles",
              ", which a recovery would lose: it reaches revision ", lead->end.revision, " (",
              replica::UtcText(lead->end.time), "), and ", name, " has revision ",
              lead->survivors_revision),
          absl::StrCat(
              "To keep them without the lost members, stop all members, and run `pintle snapshot "
              "restore --series ",
              lead->series, " --at ", lead->end.revision, "` on this machine",
              has_supervisor ? "" : ", followed by -- and the member's flags",
              ". Then start this member, and run `pintle member recover`.",
              missing.empty() ? "" : " ", missing))};
}

}  // namespace pintle::server::cli
