// Removing a member.
#include "base/check.h"
#include "base/status_macros.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/member/membership_rules.h"
#include "server/cli/member/procedures.h"

namespace pintle::server::cli {

absl::StatusOr<Plan> PlanRemove(const Installation& installation, const Connector& connector,
                                const std::string& name) {
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(installation, connector));
  const MemberReport* removed = FindByName(survey, name, installation.config);
  PINTLE_ASSIGN_OR_RETURN(Plan plan, DecideRemoval(survey, name, removed));
  PINTLE_CHECK(removed != nullptr, "only a listed member is removed");
  PINTLE_ASSIGN_OR_RETURN(const AdminClient client,
                          ConnectAsRoot(connector, survey, removed->member.id));
  plan.steps.push_back(RemoveMemberStep(client, *removed));
  plan.notes.push_back(name + " is no longer a member.");
  if (installation.keyring)
    plan.notes.emplace_back("The removed machine's keyring stays valid until you rotate the keys.");
  return plan;
}

}  // namespace pintle::server::cli
