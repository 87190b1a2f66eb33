// MemberChangeRouter: takes an operator's membership change to the leader, which may be this
// member, and responds with the member list once the change is applied here.
//
// Threads: any. It has no state.
#pragma once

#include "server/replica/cluster/cluster.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/log_proposer.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/raft_status.h"
#include "server/replica/requests/request_intake.h"

namespace pintle::server::replica {

class MemberChangeRouter {
 public:
  struct Dependencies {
    const MemberOptions& options;
    PeerTransport& transport;
    const Lifecycle& lifecycle;
    const Cluster& cluster;
    const PublishedRaftStatus& raft_status;
    LogProposer& proposer;
    RequestIntake& intake;
  };
  explicit MemberChangeRouter(const Dependencies& dependencies) : deps_(dependencies) {}

  void Change(MemberChange change, LocalMember::MembersDone done);

 private:
  void Forward(raft::MemberId leader, const MemberChange& change, LocalMember::MembersDone done);
  void Respond(const absl::Status& status, LocalMember::MembersDone& done) const;

  const Dependencies deps_;
};

}  // namespace pintle::server::replica
