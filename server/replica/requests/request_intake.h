// RequestIntake: where writes and linearizable reads enter the member. It checks a request, and
// passes it to the LogProposer or registers it in the ReadGate.
//
// Threads: any. It has no state. Every callback is called exactly once.
#pragma once

#include <optional>
#include <string_view>

#include "server/replica/core/apply_progress.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/log_proposer.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/proposals.h"
#include "server/replica/core/raft_status.h"
#include "server/replica/core/read_gate.h"
#include "server/replica/requests/cost_check.h"
#include "server/replica/requests/value_check.h"
#include "server/replica/space/disk_space.h"
#include "server/replica/space/space_control.h"
#include "server/replica/space/space_sharing.h"

namespace pintle::server::replica {

class RequestIntake {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const Lifecycle& lifecycle;
    const PublishedRaftStatus& raft_status;
    const ApplyProgress& apply_progress;
    DiskSpace& disk_space;
    SpaceSharing& space_sharing;
    const SpaceControl& space_control;
    Proposals& proposals;
    ReadGate& reads;
    CostCheck& cost_check;
    ValueCheck& value_check;
    LogProposer& proposer;
    LoopMailbox& loop_mailbox;
  };
  explicit RequestIntake(const Dependencies& dependencies) : deps_(dependencies) {}

  using ProposeDone = LocalMember::ProposeDone;
  void Propose(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
               ProposeDone done, std::optional<bool> is_terminating = {});
  // As LocalMember::CheckRoom. What a block or a budget rejects must raise no alarm, and their
  // errors depend on the caller, so such a request is left to Propose.
  absl::Status CheckRoom(RequestKind kind, std::string_view body) {
    return deps_.space_sharing.Concerns(body.size()) ? absl::OkStatus()
                                                     : deps_.disk_space.Check(kind, body);
  }

  // Without `wait_for_apply`, it only confirms the leader, and the view may be older.
  void Read(bool wait_for_apply, LocalMember::ReadDone done);

  // Fails everything that waits; the member is stopping.
  void FailAll();

 private:
  bool HasAppliedAllCommitted() const;
  void CheckCostAndSubmit(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
                          ProposeDone done);

  const Dependencies deps_;
};

}  // namespace pintle::server::replica
