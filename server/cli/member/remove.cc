// Removing a member, and updating a keyring after any change of members.
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/cli/host/settings_files.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/member/keyring_update.h"
#include "server/cli/member/procedures.h"
#include "server/health/quorum_rules.h"

namespace pintle::server::cli {
namespace {

absl::Status PlanMemberList(const Installation& installation, const Survey& survey,
                            uint64_t without, Plan& plan) {
  if (!installation.keyring) return absl::OkStatus();
  keyring::Keyring next = *installation.keyring;
  next.members = MembersFor(next, survey.list, without);
  // A keyring must list its own member.
  if (!next.members.contains(next.member)) return absl::OkStatus();
  return PlanKeyringFile(installation, next, plan);
}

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
  Plan plan;
  const MemberReport* removed = FindByName(survey, name, installation.config);
  if (removed == nullptr) {
    if (!installation.keyring || !installation.keyring->members.contains(name))
      return Obstacle(
          "the cluster has no member named " + name,
          "`pintle status` lists the members. One that has never started has only an ID.");
  } else {
    PINTLE_RETURN_IF_ERROR(CheckQuorumRemains(survey, *removed));
    PINTLE_ASSIGN_OR_RETURN(const AdminClient client,
                            ConnectAsRoot(connector, survey, removed->member.id));
    CheckRepairsAreDone(survey, *removed, plan);
    plan.is_dangerous = true;
    plan.steps.push_back(RemoveMemberStep(client, *removed));
  }
  PINTLE_RETURN_IF_ERROR(
      PlanMemberList(installation, survey, removed == nullptr ? 0 : removed->member.id, plan));
  plan.notes.push_back(name + " is no longer a member.");
  if (installation.keyring)
    plan.notes.emplace_back(
        "Run `pintle member sync` on the other members. The removed machine's keyring stays valid "
        "until you rotate the keys.");
  return plan;
}

absl::StatusOr<Plan> PlanSync(const Installation& installation, const Connector& connector) {
  if (!installation.keyring) return Plan{.notes = {"The member has no keyring; nothing to do."}};
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(installation, connector));
  if (!survey.HasQuorum())
    return Obstacle("the cluster has no quorum, so its member list may be outdated",
                    "`pintle status` says what to do.");
  if (!MembersFor(*installation.keyring, survey.list).contains(installation.keyring->member)) {
    return Obstacle(absl::StrCat("this keyring belongs to ", installation.keyring->member,
                                 ", which is not a member"),
                    "To join the cluster, use `pintle member add`.");
  }
  Plan plan{.notes = {"The keyring lists the cluster's members."}};
  PINTLE_RETURN_IF_ERROR(PlanMemberList(installation, survey, 0, plan));
  return plan;
}

}  // namespace pintle::server::cli
