// PeerDispatcher: passes what arrives from other members to the part that handles it.
//
// Thread: the transport's. It has no state.
#pragma once

#include <optional>
#include <string_view>

#include "server/replica/cluster/cluster.h"
#include "server/replica/core/apply_progress.h"
#include "server/replica/core/log_proposer.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/member_options.h"
#include "server/replica/damage/record_source.h"
#include "server/replica/integrity/integrity.h"
#include "server/replica/leases/lease_leader.h"
#include "server/replica/peers/peer_transport.h"
#include "server/replica/time/cluster_clock.h"
#include "server/replica/timelines/history_guard.h"
#include "server/replica/timelines/timeline_keeper.h"

namespace pintle::server::replica {

class PeerDispatcher final : public PeerHandler {
 public:
  struct Dependencies {
    const MemberOptions& options;
    MemberHost& host;
    const LocalMember& member;
    const Lifecycle& lifecycle;
    const Cluster& cluster;
    ClusterClock& cluster_clock;
    const ApplyProgress& apply_progress;
    LoopMailbox& loop_mailbox;
    LogProposer& proposer;
    LeaseLeader& lease_leader;
    Integrity& integrity;
    RecordSource& record_source;
    HistoryGuard& history_guard;
    TimelineKeeper& timelines;
  };
  explicit PeerDispatcher(const Dependencies& dependencies) : deps_(dependencies) {}

  void OnMessage(raft::Message message) override;
  void OnUnreachable(raft::MemberId peer) override;
  void OnConnected(raft::MemberId peer) override;
  void OnGone(raft::MemberId peer) override;
  void OnRequest(const pintlepb::PeerRequest& request, Respond respond) override;
  MemberListResponse OnMemberListRequest() override;
  std::optional<PeerPage> OnPage(std::string_view path) override;
  void OnRefused(const HelloRefused& refused) override;
  pintlepb::TimelineStatus OwnTimelineStatus() override;
  std::optional<HelloRefused> OnTimelineStatus(
      const pintlepb::TimelineStatus& timeline_status) override;

 private:
  void OnLeaseRequest(const pintlepb::PeerRequest& request, Respond respond);
  void OnMemberChange(const pintlepb::PeerRequest& request, Respond respond);

  const Dependencies deps_;
};

}  // namespace pintle::server::replica
