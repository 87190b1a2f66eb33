#include "server/replica/core/log_proposer.h"

#include <utility>

#include "server/replica/codec/proposal_codec.h"
#include "server/replica/errors.h"
#include "server/replica/membership/member_list.h"

namespace pintle::server::replica {

void LogProposer::ProposeInternal(RequestKind kind, const std::string& body, ProposeDone done) {
  Submit(kv::auth::Caller::Cluster(), kind, body, std::move(done));
}

void LogProposer::Submit(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
                         ProposeDone done) {
  if (deps_.lifecycle.stopping()) return done(ErrStopped());
  // Before it is encoded: its accepted neighbours would keep its part of the buffer in memory.
  if (deps_.proposals.IsFullFor(body.size())) return done(ErrTooManyRequests());
  const uint64_t id = deps_.proposals.NewId();
  const Intake result = deps_.proposals.Queue({id, EncodeProposal(id, kind, body, caller)}, done);
  if (result == Intake::kFirst) deps_.loop_mailbox.WakeForProposals();
  if (IsRejected(result)) done(ErrOfRejected(result));
}

void LogProposer::ProposeMemberChange(MemberChange change, ProposeDone done) {
  if (deps_.lifecycle.stopping()) return done(ErrStopped());
  const uint64_t id = deps_.proposals.NewId();
  const ClusterRequest request = MemberChangeRequest(change);
  const raft::Payload payload = EncodeProposal(id, request.kind, request.body);
  const absl::Time deadline = deps_.clock.Now() + deps_.request_timeout;
  const Intake result = deps_.proposals.AddOnce(id, payload->size(), deadline, done);
  if (IsRejected(result)) return done(ErrOfRejected(result));
  deps_.loop_mailbox.ProposeMemberChange(id, std::move(change), std::string(*payload));
}

raft::Payload LogProposer::NewPayload(RequestKind kind, std::string_view body) {
  return EncodeProposal(deps_.proposals.NewId(), kind, body);
}

}  // namespace pintle::server::replica
