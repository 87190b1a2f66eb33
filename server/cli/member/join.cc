// Adding and replacing a member. The lost member is removed first: it did not count toward any
// quorum, and the new one gets its vote only once it has caught up, so no step lowers availability.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "server/cli/host/data_files.h"
#include "server/cli/host/directory_lock.h"
#include "server/cli/host/settings_files.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/member/joiner.h"
#include "server/cli/member/membership_rules.h"
#include "server/cli/member/own_writes.h"
#include "server/cli/member/procedures.h"
#include "server/health/join_rules.h"

namespace pintle::server::cli {
namespace {

absl::StatusOr<health::Joiner> JoinerOf(const Config& config, const NewMember& self,
                                        const JoinRequest& request) {
  const Survey& survey = self.survey;
  const std::string& replaced = request.replaced;
  health::Joiner joiner{
      .name = self.config.name,
      .urls = self.urls(),
      .data = OwnDataOf(config),
      .precedes_restore =
          PrecedesRestore(survey, self.urls(), [&] { return StoredTimeline(self.config); }),
      .replaced = replaced,
      .named = replaced.empty() ? nullptr : FindByName(survey, replaced, config),
      .replaced_is_configured =
          std::ranges::count(config.initial_cluster, replaced, &InitialMember::name) > 0 ||
          (survey.list.WasRemoved(self.record.replaces) && !IdentityOf(config))};
  if (!replaced.empty() || request.lost == JoinRequest::Lost::kNobody) return joiner;
  PINTLE_ASSIGN_OR_RETURN(joiner.named,
                          FindLostMember(survey, joiner, request.lost == JoinRequest::Lost::kAny));
  if (joiner.named != nullptr) joiner.replaced = joiner.named->label();
  return joiner;
}

// It comes before the data is moved, since an empty data directory could found a cluster.
absl::Status PlanRecord(const Installation& installation, const NewMember& self, Plan& plan) {
  const Config& config = installation.config;
  PINTLE_RETURN_IF_ERROR(PlanUnforcedStart(installation, plan));
  PlanGrownMarker(installation, plan);
  const bool settings_suffice = config.initial_cluster_state == "existing" &&
                                config.join_peer_urls.empty() && self.record.hosts.empty() &&
                                config.initial_cluster.size() > 1 && !config.implied.peers;
  if (settings_suffice) return absl::OkStatus();
  plan.steps.push_back(
      {absl::StrCat("note in ", JoinRecordPath(config), " that ", self.config.name, " joins"),
       [&installation, record = self.record] { return WriteJoinRecord(installation, record); }});
  return absl::OkStatus();
}

absl::Status PlanNewData(const Installation& installation, const Connector& connector,
                         const NewMember& self, const JoinRequest& request, Plan& plan) {
  const auto lock = std::make_shared<DirectoryLock>();  // held as long as the plan exists
  PINTLE_RETURN_IF_ERROR(lock->Take(installation.config.data_dir));
  const Successor cluster = ClusterAsSuccessor(self.survey, OwnDataOf(installation.config));
  PINTLE_RETURN_IF_ERROR(
      PlanStopAndSave(installation, connector, cluster, request.saves_backup, plan).status());
  PINTLE_RETURN_IF_ERROR(PlanRecord(installation, self, plan));
  PINTLE_RETURN_IF_ERROR(PlanSettingAside(installation, plan));
  plan.steps.push_back({"prepare the member's empty directories", [&installation, lock] {
                          PINTLE_RETURN_IF_ERROR(RemoveUnfinishedRestore(installation.config));
                          return CreateDirectories(installation);
                        }});
  return absl::OkStatus();
}

absl::Status PlanMembership(const Connector& connector, const NewMember& self,
                            const health::JoinSteps& steps, Plan& plan) {
  const MemberReport* old = steps.old;
  if (!steps.adds() && old == nullptr) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(
      const AdminClient client,
      ConnectAsRoot(connector, self.survey, old == nullptr ? 0 : old->member.id));
  if (old != nullptr) plan.steps.push_back(RemoveMemberStep(client, *old));
  if (steps.adds())
    plan.steps.push_back(
        AddMemberStep(client, self.config.name, self.urls(), JoinsAsLearner(steps)));
  return absl::OkStatus();
}

}  // namespace

health::OwnData OwnDataOf(const Config& config) {
  return health::ReadOwnData(*storage::MakePosixFileSystem(), OwnDataDir(config));
}

absl::StatusOr<Plan> PlanJoin(const Installation& installation, const Connector& connector,
                              const JoinRequest& request) {
  PINTLE_ASSIGN_OR_RETURN(NewMember self, DescribeNewMember(installation, connector, request));
  const Survey& survey = self.survey;
  PINTLE_ASSIGN_OR_RETURN(const health::Joiner joiner,
                          JoinerOf(installation.config, self, request));
  PINTLE_ASSIGN_OR_RETURN(const health::JoinSteps steps, DecideJoin(survey, joiner));
  const auto [own, old, has_data] = steps;

  Plan plan;
  const std::string& name = self.config.name;
  if (has_data && old == nullptr && !JoinProgress(survey, self.urls())) {
    if (!request.replaced.empty() && joiner.named == nullptr)
      plan.notes.push_back(absl::StrCat("The cluster has no member named ", request.replaced, "."));
    plan.notes.push_back(name + " is a running member; nothing to do.");
    if (request.replaced == name)
      plan.notes.emplace_back("To rebuild its data from the others, stop it first.");
    return plan;
  }
  plan.is_dangerous = old != nullptr || (!has_data && IdentityOf(installation.config));
  if (old != nullptr) self.record.replaces = old->member.id;
  PINTLE_RETURN_IF_ERROR(has_data ? PlanRecord(installation, self, plan)
                                  : PlanNewData(installation, connector, self, request, plan));
  PINTLE_RETURN_IF_ERROR(PlanMembership(connector, self, steps, plan));
  if (installation.supervisor == nullptr || installation.config_file.empty()) {
    plan.notes.push_back(
        absl::StrCat("Start ", name, " now. ",
                     JoinsAsLearner(steps)
                         ? "It stays a learner."
                         : "It gets its vote once it has caught up, which `pintle status` shows."));
    return plan;
  }
  plan.steps.push_back(StartStep(installation));
  plan.steps.push_back(
      WaitStep(absl::StrCat("wait until ", name, " has caught up"), *installation.supervisor,
               connector, self.record.peer_urls, survey.cluster_id,
               [urls = self.urls()](const Survey& now) { return JoinProgress(now, urls); }));
  plan.notes.push_back(name + " is a member of the cluster.");
  return plan;
}

}  // namespace pintle::server::cli
