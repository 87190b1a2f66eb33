// LeaseLeader: the leader's side of lease renewals and TTL requests, its own clients' and those
// that followers forward (lease_asker.h).
//
// Leadership is confirmed first: a deposed leader would promise time that the new one knows nothing
// of. A renewal does not wait for apply, which its disk may hold up, because the lessor learns of
// each revocation as soon as it is in the log (lease_expiry.h).
//
// Threads: any. It has no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "raft/raw_node.h"
#include "server/replica/clock.h"
#include "server/replica/core/apply_progress.h"
#include "server/replica/core/log_proposer.h"
#include "server/replica/core/raft_status.h"
#include "server/replica/counters.h"
#include "server/replica/leases/lease_asker.h"
#include "server/replica/leases/lessor.h"
#include "server/replica/requests/request_intake.h"

namespace pintle::server::replica {

class LeaseLeader final : public LeaseAsker::OwnMember {
 public:
  struct Dependencies {
    const Clock& clock;
    MemberCounters& counters;
    Lessor& lessor;
    const PublishedRaftStatus& raft_status;
    const ApplyProgress& apply_progress;
    LogProposer& proposer;
    RequestIntake& intake;
  };
  explicit LeaseLeader(const Dependencies& dependencies) : deps_(dependencies) {}

  using Done = LeaseAsker::OwnDone;
  void Answer(const LeaseQuestion& question, Done done) override;
  // For a question that `follower` has sent in `term`. On the main loop.
  void AnswerFollower(const raft::RawNode& node, raft::MemberId follower, raft::Term term,
                      const LeaseQuestion& question, Done done);
  raft::MemberId leader() const override;
  raft::Term term() const override { return deps_.raft_status.term(); }

 private:
  // A renewal that is acknowledged only once the log has canceled the lease's checkpoint.
  struct LoggedRenewal {
    size_t position = 0;  // in the batch
    kv::LeaseId id;
    uint32_t checkpoint = 0;
  };

  void Confirm(LeaseQuestion question, bool wait_for_apply, Done done);
  void OnConfirmed(const LeaseQuestion& question, bool waited_for_apply, Done done);
  void Renew(const LeaseQuestion& question, bool waited_for_apply, raft::Term term, Done done);
  void CancelCheckpoints(std::vector<LoggedRenewal> renewals, raft::Term term, LeaseAnswers answers,
                         Done done);

  const Dependencies deps_;
};

}  // namespace pintle::server::replica
