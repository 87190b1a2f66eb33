// LogProposer: encodes a proposal with a new request ID, queues it in Proposals, and wakes
// the main loop. Clients' requests are checked first, by RequestIntake.
//
// Threads: any. It has no state. Every callback is called exactly once.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "raft/entry.h"
#include "server/replica/clock.h"
#include "server/replica/core/cluster_requests.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/proposals.h"
#include "server/replica/core/proposer.h"

namespace pintle::server::replica {

class LogProposer final : public Proposer {
 public:
  struct Dependencies {
    const Clock& clock;
    absl::Duration request_timeout;
    const Lifecycle& lifecycle;
    Proposals& proposals;
    LoopMailbox& loop_mailbox;
  };
  explicit LogProposer(const Dependencies& dependencies) : deps_(dependencies) {}

  using ProposeDone = LocalMember::ProposeDone;
  void Submit(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
              ProposeDone done);
  void ProposeInternal(RequestKind kind, const std::string& body, ProposeDone done) override;
  // Fails unless this member leads.
  void ProposeMemberChange(MemberChange change, ProposeDone done);
  // For an entry that the leader appends itself, and that nothing waits for.
  raft::Payload NewPayload(RequestKind kind, std::string_view body);
  raft::Payload NewPayload(const ClusterRequest& request) {
    return NewPayload(request.kind, request.body);
  }

 private:
  const Dependencies deps_;
};

}  // namespace pintle::server::replica
