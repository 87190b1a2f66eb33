#include "server/replica/requests/request_intake.h"

#include <string>
#include <utility>

#include "base/byte_codec.h"
#include "base/check.h"
#include "server/replica/author.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {
namespace {

// etcd limits its InternalRaftRequest: the request in the field that its kind names, and a header
// with the user and an ID that begins with the low 16 bits of the member's.
size_t BytesInEtcdsLog(uint64_t member_id, const kv::auth::Caller& caller, RequestKind kind,
                       size_t request_bytes) {
  constexpr uint64_t kHeaderField = 100;
  const auto field = [](uint64_t number, size_t bytes) {
    return base::VarintSize(number << 3) + base::VarintSize(bytes) + bytes;
  };
  size_t header = 1 + base::VarintSize(member_id << 48 | uint64_t{1} << 47);
  if (caller.origin == kv::auth::Caller::Origin::kUser)
    header += field(2, caller.user.size()) + 1 + base::VarintSize(caller.auth_revision);
  return field(kHeaderField, header) + field(static_cast<uint64_t>(kind), request_bytes);
}

}  // namespace

void RequestIntake::Propose(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
                            ProposeDone done, std::optional<bool> is_terminating) {
  if (deps_.lifecycle.stopping()) return done(ErrStopped());
  if (deps_.lifecycle.repairing()) return done(ErrStoreUnderRepair());
  // The limits are for what the client has sent.
  std::string_view sent = body;
  TakeAuthorNote(sent);
  absl::Status room = deps_.space_sharing.Concerns(sent.size())
                          ? deps_.space_sharing.Admit(caller, kind, sent, is_terminating, done)
                          : absl::OkStatus();
  if (room.ok()) room = deps_.disk_space.Check(kind, sent);
  if (!room.ok()) return done(room);
  if (BytesInEtcdsLog(deps_.options.member_id, caller, kind, sent.size()) >
      deps_.options.max_request_bytes)
    return done(ErrRequestTooLarge());
  if (deps_.space_control.left_behind()) return done(ErrRetryElsewhere());
  if (deps_.space_control.backlogged()) return done(ErrTooManyRequests());
  if (!MayDeleteMany(kind, sent) || HasAppliedAllCommitted())
    return CheckCostAndSubmit(caller, kind, body, std::move(done));
  // A member that is behind would not count the keys that it has yet to get. Meanwhile the request
  // counts as a proposal, since nothing bounds the bytes of waiting reads. The read has a deadline.
  const uint64_t id = deps_.proposals.NewId();
  const Intake held = deps_.proposals.AddOnce(id, body.size(), absl::InfiniteFuture(), done);
  if (IsRejected(held)) return done(ErrOfRejected(held));
  Read(/*wait_for_apply=*/true,
       [this, id, caller, kind, body = std::string(body)](const auto& view) {
         std::optional<ProposeDone> waiting = deps_.proposals.Take(id);
         if (!waiting) return;  // FailAll has answered it
         if (!view.ok()) return (*waiting)(view.status());
         CheckCostAndSubmit(caller, kind, body, *std::move(waiting));
       });
}

// Only a leader can know that, and only once it has applied an entry of its own term.
bool RequestIntake::HasAppliedAllCommitted() const {
  const RaftStatus status = deps_.raft_status.Get();
  return status.soft_state.role == raft::Role::kLeader &&
         deps_.apply_progress.no_op_term() == status.term &&
         deps_.apply_progress.applied_index() >= status.commit_index;
}

void RequestIntake::CheckCostAndSubmit(const kv::auth::Caller& caller, RequestKind kind,
                                       std::string_view body, ProposeDone done) {
  std::string_view sent = body;
  TakeAuthorNote(sent);
  if (!deps_.cost_check.Admit(caller, kind, sent, done)) return;
  if (deps_.value_check.Concerns(kind, body))
    return deps_.value_check.CheckAndSubmit(caller, kind, body, std::move(done));
  deps_.proposer.Submit(caller, kind, body, std::move(done));
}

void RequestIntake::Read(bool wait_for_apply, LocalMember::ReadDone done) {
  if (deps_.lifecycle.stopping()) return done(ErrStopped());
  if (deps_.lifecycle.repairing()) return done(ErrStoreUnderRepair());
  if (deps_.space_control.left_behind()) return done(ErrDiskFull());
  const Intake result = deps_.reads.Queue(done, wait_for_apply);
  if (result == Intake::kFirst) deps_.loop_mailbox.WakeForReads();
  if (IsRejected(result)) done(ErrOfRejected(result));
}

void RequestIntake::FailAll() {
  PINTLE_CHECK(deps_.lifecycle.stopping(), "new requests could still arrive");
  deps_.value_check.FailAll();
  for (auto& done : deps_.proposals.TakeAll()) done(ErrStopped());
  for (auto& done : deps_.reads.TakeAll()) done(ErrStopped());
}

}  // namespace pintle::server::replica
