#include "server/cli/backup/restore_rules.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "server/cli/member/own_writes.h"

namespace pintle::server::cli {

absl::Status CheckMayRestoreWithOthers(const Config& config, const RestoreScope& scope) {
  if (scope.has_address) return absl::InvalidArgumentError("--address needs --alone");
  if (config.is_listed) return absl::OkStatus();
  return Obstacle(
      absl::StrCat("the keyring does not list the members that ", config.name, " has had"),
      "Restore one member with --alone, and run `pintle member add` on the others.");
}

absl::Status CheckMayRestoreAlone(const Config& config, const RestoreScope& scope,
                                  const std::vector<std::string>& members, bool has_joined) {
  // Members that are each restored alone are separate clusters, so by default only one may be.
  const auto first = std::ranges::min_element(members);
  if (!scope.is_asked_alone && first != members.end() &&
      *first < config.initial_advertise_peer_urls[0]) {
    return Obstacle("only one member is restored, and the others join it",
                    absl::StrCat("Restore the member at ", *first,
                                 ", and run `pintle member add` "
                                 "here. To restore this one instead, add --alone."));
  }
  if (scope.has_address || !scope.lacks_list || has_joined) return absl::OkStatus();
  return Obstacle("this machine has not been a member, so its address is unknown",
                  "Give it with --address.");
}

absl::Status CheckNoRunningMemberIsLeftOut(
    const health::Survey& survey, const std::vector<InitialMember>& restored, bool has_keyring,
    const std::optional<storage::DataDirIdentity>& identity) {
  if (!survey.HasQuorum()) return absl::OkStatus();
  // A cluster's only member is the one being replaced, whatever URL it is listed with. With a
  // keyring it may also be another machine that was restored alone, so its data must be here.
  if (survey.members.size() == 1 &&
      (!has_keyring || (identity && survey.FindByData(*identity) != nullptr)))
    return absl::OkStatus();
  for (const health::MemberReport& report : survey.members) {
    const auto is_listed = [&](const InitialMember& listed) {
      return std::ranges::is_permutation(listed.peer_urls, report.member.peer_urls);
    };
    if (std::ranges::any_of(restored, is_listed)) continue;
    return Obstacle(absl::StrCat("the running cluster has the member ", report.label(),
                                 ", which the restored cluster would not have"),
                    "Stop all members first. If another machine has been restored alone, run "
                    "`pintle member add` here instead.");
  }
  return absl::OkStatus();
}

void NoteNewerMembers(const health::Survey& survey, const std::vector<std::string>& urls,
                      const health::Successor& successor, Plan& plan) {
  const health::MemberReport* own = survey.FindByUrls(urls);
  for (const health::MemberReport& report : survey.members) {
    if (&report == own || report.details() == nullptr) continue;
    const int64_t writes =
        WritesAfterLatest(successor, report.details()->timeline_status.epochs.chain);
    if (writes > 0) plan.losses.push_back(LossOfLatest(report.label(), writes));
  }
}

UsedRevisions CompareUsedRevisions(int64_t used, int64_t restored, absl::Time now) {
  constexpr absl::Duration kMaxWait = absl::Minutes(1);
  if (used < replica::RaisedRevision(restored, now)) return UsedRevisions::kPassed;
  return used < replica::RaisedRevision(restored, now + kMaxWait) ? UsedRevisions::kPassedSoon
                                                                  : UsedRevisions::kOutOfReach;
}

Loss LossOfUsedRevisions(int64_t used, int64_t of_backup) {
  return {absl::StrCat("this machine's data has revision ", used,
                       ", which the restored cluster will not reach, so watches that resume would "
                       "miss writes"),
          absl::StrCat("Restore every member with --bump-revision=", used - of_backup,
                       " --mark-compacted.")};
}

bool AwaitsFirstStart(const health::Survey& survey, const std::vector<std::string>& urls) {
  const health::MemberReport* own = survey.FindByUrls(urls);
  return own != nullptr && !own->has_started() && !own->member.promotes_itself;
}

absl::Status CheckArchiveHasNoLaterWrites(const absl::StatusOr<std::optional<std::string>>& series,
                                          const std::string& name) {
  if (!series.ok()) {
    return RefuseLosses(
        {{absl::StrCat("the archive may have later writes of this cluster, but cannot be read: ",
                       series.status().message()),
          "Create its bucket, or mount its directory."}});
  }
  if (!*series) return absl::OkStatus();
  return RefuseLosses({{absl::StrCat("the archive has later writes of this cluster than ", name,
                                     ", in the series ", **series),
                        "To keep them, restore the last revision that `pintle archive list` shows "
                        "for that series."}});
}

}  // namespace pintle::server::cli
