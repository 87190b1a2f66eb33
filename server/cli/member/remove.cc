// Removing a member.
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/member/procedures.h"
#include "server/health/quorum_rules.h"

namespace pintle::server::cli {
namespace {

absl::Status CheckQuorumRemains(const Survey& survey, const MemberReport& removed) {
  const VoterCount voters = survey.CountVoters(&removed);
  if (voters.majority_responds()) return absl::OkStatus();
  return Obstacle(absl::StrCat("without ", removed.label(), ", the cluster would have no quorum"),
                  voters.total == 0 ? "Add another member first."
                                    : "Start or remove the members that are down first.");
}

void CheckRepairsAreDone(const Survey& survey, const MemberReport& removed, Plan& plan) {
  if (!removed.has_started()) return;
  for (const MemberReport& other : survey.members) {
    if (&other == &removed || other.details() == nullptr || !other.details()->damage.any())
      continue;
    plan.losses.push_back({absl::StrCat("the store of ", other.label(), " is damaged, and ",
                                        removed.label(), " may have the only copy of a record"),
                           "Start all members, and wait until `pintle status` shows no damage."});
  }
}

}  // namespace

absl::StatusOr<Plan> PlanRemove(const Installation& installation, const Connector& connector,
                                const std::string& name) {
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(installation, connector));
  PINTLE_RETURN_IF_ERROR(CheckQuorum(survey));
  const MemberReport* removed = FindByName(survey, name, installation.config);
  if (removed == nullptr) {
    return Obstacle(
        "the cluster has no member named " + name,
        "`pintle status` lists the members. One that has never started has only an ID.");
  }
  PINTLE_RETURN_IF_ERROR(CheckQuorumRemains(survey, *removed));
  PINTLE_ASSIGN_OR_RETURN(const AdminClient client,
                          ConnectAsRoot(connector, survey, removed->member.id));
  Plan plan{.steps = {RemoveMemberStep(client, *removed)},
            .notes = {name + " is no longer a member."},
            .is_dangerous = true};
  CheckRepairsAreDone(survey, *removed, plan);
  if (installation.keyring)
    plan.notes.emplace_back("The removed machine's keyring stays valid until you rotate the keys.");
  return plan;
}

}  // namespace pintle::server::cli
