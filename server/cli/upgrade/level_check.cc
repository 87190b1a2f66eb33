#include "server/cli/upgrade/level_check.h"

#include "absl/strings/str_cat.h"
#include "server/cli/core/plan.h"
#include "server/replica/feature_level.h"

namespace pintle::server::cli {

absl::Status CheckLevelAllowsUpgrade(const health::Survey& survey) {
  for (const health::MemberReport& report : survey.members) {
    if (!report.facts || !report.facts->is_too_old()) continue;
    return Obstacle(
        absl::StrCat(report.label(), " runs release ", report.facts->ReleaseText(),
                     ", to which a member of this release cannot connect"),
        "Upgrade the cluster to 1.3.0 and run `pintle upgrade finish` first, or stop all members "
        "and upgrade them together.");
  }
  // The first upgraded member would raise the level, and so end a rollback window or a hold on
  // which the operator may still rely.
  if (survey.list.feature_level >= replica::kLowestFeatureLevel) return absl::OkStatus();
  return Obstacle(
      absl::StrCat("the cluster is still at feature level ", survey.list.feature_level,
                   ", and this release runs only at level ", replica::kLowestFeatureLevel,
                   " or above"),
      "Finish the last upgrade first, with `pintle upgrade finish`. That ends the rollback to "
      "1.2.0.");
}

}  // namespace pintle::server::cli
