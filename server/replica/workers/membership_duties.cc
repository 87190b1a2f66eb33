#include "server/replica/workers/membership_duties.h"

#include <algorithm>
#include <memory>

#include "base/check.h"
#include "base/fault_point.h"
#include "base/status_macros.h"

namespace pintle::server::replica {
namespace {

bool HasAttributes(const ClusterMember& listed, const MemberOptions& options) {
  return listed.name == options.name && listed.client_urls == options.client_urls;
}

}  // namespace

void MembershipDuties::Run(Replica& replica, const RaftControl& control) {
  deps_.level_keeper.Tick(replica);
  PublishAttributes();
  if (replica.node().soft_state().role != raft::Role::kLeader) return;
  if (!deps_.cluster.recorded()) return RecordFirstMembers(replica);
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  if (deps_.cluster.taking_over()) FinishMigration(*list, replica);
  PromoteNewMember(*list, replica, control);
}

void MembershipDuties::HurryListing(Replica& replica) {
  kLoopThread.Check();
  const raft::RawNode& node = replica.node();
  if (was_listed_ || node.soft_state().leader == raft::kNoMember) return;
  deps_.level_keeper.Tick(replica);
  if (deps_.cluster.recorded()) return PublishAttributes();
  // A leader with entries to apply leaves the record to the next Run.
  if (node.soft_state().role == raft::Role::kLeader &&
      deps_.apply_progress.applied_index() >= node.last_entry().index)
    RecordFirstMembers(replica);
}

bool MembershipDuties::IsListed() const {
  if (was_listed_) return true;
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  const ClusterMember* listed = list->Find(deps_.options.member_id);
  return listed != nullptr && HasAttributes(*listed, deps_.options);
}

void MembershipDuties::PublishAttributes() {
  kLoopThread.Check();
  if (deps_.cluster.timeline()->is_pending()) return;
  const MemberOptions& options = deps_.options;
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  const ClusterMember* listed = deps_.cluster.recorded() ? list->Find(options.member_id) : nullptr;
  if (listed == nullptr) return;
  // A clone may have published its own while this member was down.
  const bool is_current = HasAttributes(*listed, options);
  if (published_ && is_current && deps_.lifecycle.Serves(Access::kKeys)) was_listed_ = true;
  if (published_ && is_current && listed->feature_level == options.feature_level) return;
  const ClusterMember self{.id = options.member_id,
                           .name = options.name,
                           .client_urls = options.client_urls,
                           .data_dir = deps_.data_dir.id(),
                           .feature_level = options.feature_level};
  published_ = deps_.cluster.Published(self);
  if (published_ || deps_.clock.Now() < next_publish_) return;
  // Publishing twice does no harm, so a lost proposal is not waited for until it times out.
  next_publish_ = deps_.clock.Now() + options.election_timeout();
  deps_.intake.Propose(kv::auth::Caller::Cluster(), RequestKind::kMemberAttributes,
                       EncodeAttributes(self), [](const absl::StatusOr<Applied>&) {});
}

void MembershipDuties::RecordFirstMembers(Replica& replica) {
  // An entry that is still to be applied may be that record. A second one could be of a kind at
  // which the previous release stops.
  if (deps_.apply_progress.applied_index() < replica.node().conf_index() ||
      deps_.cluster.recorded())
    return;
  base::FaultPoint("member.first_members_proposed");
  const raft::Payload payload = deps_.proposer.NewPayload(InitialMembersRequest(
      {.members = deps_.cluster.members(), .feature_level = deps_.level_keeper.FoundingLevel()}));
  (void)replica.node().ProposeConfChange(replica.node().conf_state(), *payload);
}

// It waits until every member has started, and until the level is set, which happens only during
// the migration. The hash check that follows finds a member whose etcd had different data.
void MembershipDuties::FinishMigration(const MemberList& list, Replica& replica) {
  if (!std::ranges::all_of(list.members, HasPublished) || deps_.cluster.AwaitsRise() ||
      deps_.lifecycle.repairing())
    return;
  // etcd may keep checkpoints only in memory, so a member has those that came from its WAL.
  if (!deps_.lease_expiry.CheckpointAll(replica)) return;
  (void)replica.node().Propose(
      deps_.proposer.NewPayload(MigrationEndRequest(deps_.store.view()->auth())));
  (void)replica.node().Propose(deps_.proposer.NewPayload(RequestKind::kHashCheck, ""));
}

void MembershipDuties::PromoteNewMember(const MemberList& list, Replica& replica,
                                        const RaftControl& control) {
  if (std::ranges::none_of(list.members, &ClusterMember::promotes_itself)) return;
  const raft::Status status = replica.node().GetStatus();
  if (deps_.apply_progress.applied_index() < status.conf_index) return;
  const MemberChange promotion = DuePromotion(FactsOf(list, status, control));
  if (promotion.id == 0) return;
  base::FaultPoint("member.promotion_proposed");
  const raft::Payload payload = deps_.proposer.NewPayload(MemberChangeRequest(promotion));
  (void)replica.node().ProposeConfChange(
      TargetOf(promotion, list.Find(promotion.id), status.conf_state), *payload);
}

absl::StatusOr<std::optional<raft::ConfState>> MembershipDuties::Review(
    const MemberChange& change, const RaftControl& control) const {
  const Replica& replica = control.replica();
  PINTLE_CHECK(replica.node().soft_state().role == raft::Role::kLeader, "only a leader decides");
  const raft::Status status = replica.node().GetStatus();
  const bool list_is_behind = deps_.apply_progress.applied_index() < status.conf_index;
  if (list_is_behind || status.conf_state.joint() || !deps_.cluster.recorded()) return std::nullopt;
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  PINTLE_RETURN_IF_ERROR(CheckMemberChange(change, FactsOf(*list, status, control)));
  return TargetOf(change, list->Find(change.id), status.conf_state);
}

MemberFacts MembershipDuties::FactsOf(const MemberList& list, const raft::Status& status,
                                      const RaftControl& control) const {
  kLoopThread.Check();
  return {.list = list,
          .status = status,
          .strict = deps_.options.strict_reconfig_check,
          .connected = [&control](uint64_t id) { return control.reachable(raft::MemberId(id)); },
          .own_store_usable = !deps_.lifecycle.repairing(),
          .max_learners = deps_.options.max_learners};
}

}  // namespace pintle::server::replica
