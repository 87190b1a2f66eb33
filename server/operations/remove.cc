// Removing a member, and updating a keyring after any change of members.
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/operations/cluster_changes.h"
#include "server/operations/keyring_update.h"
#include "server/operations/procedures.h"
#include "server/operations/settings_files.h"

namespace pintle::server::operations {
namespace {

absl::Status PlanMemberList(const Settings& settings, const Survey& survey, uint64_t without,
                            Plan& plan) {
  if (!settings.keyring) return absl::OkStatus();
  keyring::Keyring next = *settings.keyring;
  next.members = MembersFor(next, survey.list, without);
  // A keyring must list its own member.
  if (!next.members.contains(next.member)) return absl::OkStatus();
  return PlanKeyringFile(settings, next, plan);
}

absl::Status CheckQuorumRemains(const Survey& survey, const MemberReport& removed) {
  const VoterCount voters = survey.CountVoters(&removed);
  if (voters.majority_responds()) return absl::OkStatus();
  return Obstacle(absl::StrCat("without ", removed.label(), ", the cluster would have no quorum"),
                  voters.total == 0 ? "Add another member first."
                                    : "Start or remove the members that are down first.");
}

}  // namespace

absl::StatusOr<Plan> PlanRemove(const Settings& settings, const Connector& connector,
                                const std::string& name) {
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(settings, connector));
  PINTLE_RETURN_IF_ERROR(CheckQuorum(survey));
  Plan plan;
  const MemberReport* removed = survey.FindByName(name, settings.config);
  if (removed == nullptr) {
    if (!settings.keyring || !settings.keyring->members.contains(name))
      return Obstacle(
          "the cluster has no member named " + name,
          "`pintle status` lists the members. One that has never started has only an ID.");
  } else {
    PINTLE_RETURN_IF_ERROR(CheckQuorumRemains(survey, *removed));
    PINTLE_ASSIGN_OR_RETURN(const AdminClient client,
                            ConnectAsRoot(connector, survey, removed->member.id));
    plan.steps.push_back(RemoveMemberStep(client, *removed));
  }
  PINTLE_RETURN_IF_ERROR(
      PlanMemberList(settings, survey, removed == nullptr ? 0 : removed->member.id, plan));
  plan.notes.push_back(name + " is no longer a member.");
  if (settings.keyring)
    plan.notes.emplace_back(
        "Run `pintle member sync` on the other members. The removed machine's keyring stays valid "
        "until you rotate the keys.");
  return plan;
}

absl::StatusOr<Plan> PlanSync(const Settings& settings, const Connector& connector) {
  if (!settings.keyring) return Plan{.notes = {"The member has no keyring; nothing to do."}};
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(settings, connector));
  if (!survey.HasQuorum())
    return Obstacle("the cluster has no quorum, so its member list may be outdated",
                    "`pintle status` says what to do.");
  if (!MembersFor(*settings.keyring, survey.list).contains(settings.keyring->member)) {
    return Obstacle(absl::StrCat("this keyring belongs to ", settings.keyring->member,
                                 ", which is not a member"),
                    "To join the cluster, use `pintle member add`.");
  }
  Plan plan{.notes = {"The keyring lists the cluster's members."}};
  PINTLE_RETURN_IF_ERROR(PlanMemberList(settings, survey, 0, plan));
  return plan;
}

}  // namespace pintle::server::operations
