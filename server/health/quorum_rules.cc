#include "server/health/quorum_rules.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "server/health/serving.h"

namespace pintle::server::health {

absl::Status CheckQuorum(const Survey& survey) {
  if (survey.Timelines().size() > 1) {
    return Obstacle("the members are on different timelines",
                    "`pintle status` shows them. Let them reach each other, or stop one side.");
  }
  if (survey.Commits()) return absl::OkStatus();
  if (survey.HasQuorum()) {
    return Obstacle("writes do not commit, so the members cannot be changed",
                    "`pintle status` shows why.");
  }
  return Obstacle("the cluster has no quorum, so its members cannot be changed",
                  "Start the members that are down. If they are lost, run `pintle member recover` "
                  "on the survivor that `pintle status` names.");
}

bool MajorityRuns(const Survey& survey, uint64_t self) {
  VoterCount voters = survey.CountVoters();
  const MemberReport* own = survey.Find(self);
  if (own != nullptr && own->votes() && !own->responds) ++voters.responding;
  return voters.majority_responds();
}

absl::StatusOr<const MemberReport*> FindSurvivor(const Survey& survey, uint64_t self) {
  if (survey.HasQuorum())
    return Obstacle("the cluster has a quorum, so it needs no recovery",
                    "To replace a lost member, use `pintle member replace`.");
  const MemberReport* own = survey.Find(self);
  if (own == nullptr)
    return Obstacle("this member was removed from the cluster",
                    "Run this command on a current member.");
  return own;
}

absl::Status CheckSurvivor(const Survey& survey, const MemberReport& own) {
  PINTLE_CHECK(own.responds, "a survivor that is stopped has no report to check");
  if (MajorityRuns(survey, own.member.id)) {
    return Obstacle("a majority of the members is running, but has no leader",
                    "Wait for the election. If there is none, `pintle status` says what to do.");
  }
  if (own.awaits_restore() && std::ranges::any_of(survey.members, &MemberReport::is_displaced)) {
    return Obstacle("this member was restored from a backup, and the others run without it",
                    "`pintle status` says how to go on.");
  }
  if (own.progress() != nullptr && own.progress()->sync_stalls()) {
    return Obstacle(absl::StrCat("the disk of ", own.label(), " hangs, so it could not restart"),
                    kHangingDiskAdvice);
  }
  const MemberReport* best = survey.BestSurvivor(&own);
  PINTLE_CHECK(best != nullptr, "at least this member responds");
  if (best == &own) return absl::OkStatus();
  return Obstacle(absl::StrCat(best->label(), " is ahead of this member, or in a better state"),
                  absl::StrCat("Run this command on ", best->label(), "."));
}

}  // namespace pintle::server::health
