#include "server/replica/core/log_proposer.h"

#include <utility>

#include "server/replica/codec/proposal_codec.h"
#include "server/replica/errors.h"
#include "server/replica/membership/member_list.h"

namespace pintle::server::replica {

void LogProposer::ProposeInternal(RequestKind kind, const std::string& body, ProposeDone done) {
  Submit(kv::auth::Caller::Cluster(), kind, body, std::move(done));
}

void LogProposer::Submit(const kv::auth::Caller& caller, RequestKind kind, const std::string& body,
                         ProposeDone done) {
  const uint64_t id = ++last_id_;
  raft::Payload payload = EncodeProposal(id, kind, body, caller);
  if (Register(id, payload->size(), done, payload))
    deps_.loop_mailbox.Propose(id, std::move(payload));
}

void LogProposer::ProposeMemberChange(MemberChange change, ProposeDone done) {
  const uint64_t id = ++last_id_;
  const raft::Payload payload =
      EncodeProposal(id, RequestKind::kMemberChange, EncodeMemberChange(change));
  if (Register(id, payload->size(), done, /*repeatable=*/nullptr))
    deps_.loop_mailbox.ProposeMemberChange(id, std::move(change), *payload);
}

// False: `done` has been called.
bool LogProposer::Register(uint64_t id, size_t bytes, ProposeDone& done, raft::Payload repeatable) {
  const absl::Time deadline = deps_.clock.Now() + deps_.request_timeout;
  if (!deps_.proposals.Add(id, bytes, deadline, done, std::move(repeatable))) {
    done(ErrTooManyRequests());
    return false;
  }
  if (!deps_.lifecycle.stopping()) return true;
  if (auto late = deps_.proposals.Take(id)) (*late)(ErrStopped());  // FailAll may have run already
  return false;
}

raft::Payload LogProposer::NewPayload(RequestKind kind, std::string_view body) {
  return EncodeProposal(++last_id_, kind, body);
}

}  // namespace pintle::server::replica
