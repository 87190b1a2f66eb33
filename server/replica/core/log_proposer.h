// LogProposer: gives a proposal its request ID, registers its callback in Proposals, and posts it
// to the main loop. Clients' requests are checked first, by RequestIntake.
//
// Threads: any; its only state is the request ID. Every callback is called exactly once.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "raft/entry.h"
#include "server/replica/clock.h"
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
  // `last_id` is random, so that an entry of an earlier run or of another member is never taken for
  // the outcome of a request of this one.
  LogProposer(const Dependencies& dependencies, uint64_t last_id)
      : deps_(dependencies), last_id_(last_id) {}

  using ProposeDone = LocalMember::ProposeDone;
  void Submit(const kv::auth::Caller& caller, RequestKind kind, const std::string& body,
              ProposeDone done);
  void ProposeInternal(RequestKind kind, const std::string& body, ProposeDone done) override;
  // Fails unless this member leads.
  void ProposeMemberChange(MemberChange change, ProposeDone done);
  // For an entry that the leader appends itself, and that nothing waits for.
  raft::Payload NewPayload(RequestKind kind, std::string_view body);

 private:
  bool Register(uint64_t id, size_t bytes, ProposeDone& done, raft::Payload repeatable);

  const Dependencies deps_;
  std::atomic<uint64_t> last_id_;
};

}  // namespace pintle::server::replica
