#include "server/replica/requests/request_intake.h"

#include <utility>

#include "base/check.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/errors.h"
#include "server/replica/space/disk_space.h"
#include "server/replica/space/space_control.h"
#include "server/replica/workers/driver.h"

namespace pintle::server::replica {

void RequestIntake::Propose(const kv::auth::Caller& caller, RequestKind kind,
                            const std::string& body, ProposeDone done) {
  if (deps_.lifecycle.stopping()) return done(ErrStopped());
  if (deps_.lifecycle.repairing()) return done(ErrStoreUnderRepair());
  // An older member would have to stop at this entry.
  const uint32_t level = FeatureLevelOf(kind);
  if (level > 0 && level > deps_.cluster.list()->feature_level) return done(ErrNotCapable());
  if (const absl::Status full = deps_.disk_space.Check(kind, body); !full.ok()) return done(full);
  if (body.size() > deps_.options.max_request_bytes) return done(ErrRequestTooLarge());
  if (deps_.space_control.left_behind()) return done(ErrRetryElsewhere());
  if (deps_.space_control.backlogged()) return done(ErrTooManyRequests());
  Submit(caller, kind, body, std::move(done));
}

void RequestIntake::ProposeInternal(RequestKind kind, const std::string& body, ProposeDone done) {
  Submit(kv::auth::Caller::Cluster(), kind, body, std::move(done));
}

void RequestIntake::Submit(const kv::auth::Caller& caller, RequestKind kind,
                           const std::string& body, ProposeDone done) {
  const uint64_t id = ++last_id_;
  raft::Payload payload = EncodeProposal(id, kind, body, caller);
  if (Register(id, payload->size(), done, payload)) deps_.driver.Propose(id, std::move(payload));
}

void RequestIntake::ProposeMemberChange(MemberChange change, ProposeDone done) {
  const uint64_t id = ++last_id_;
  const raft::Payload payload =
      EncodeProposal(id, RequestKind::kMemberChange, EncodeMemberChange(change));
  if (Register(id, payload->size(), done, /*repeatable=*/nullptr))
    deps_.driver.ProposeMemberChange(id, std::move(change), *payload);
}

// False: `done` has been called.
bool RequestIntake::Register(uint64_t id, size_t bytes, ProposeDone& done,
                             raft::Payload repeatable) {
  const absl::Time deadline = deps_.clock.Now() + request_timeout_;
  if (!deps_.proposals.Add(id, bytes, deadline, done, std::move(repeatable))) {
    done(ErrTooManyRequests());
    return false;
  }
  if (!deps_.lifecycle.stopping()) return true;
  if (auto late = deps_.proposals.Take(id)) (*late)(ErrStopped());  // FailAll may have run already
  return false;
}

raft::Payload RequestIntake::NewPayload(RequestKind kind, std::string_view body) {
  return EncodeProposal(++last_id_, kind, body);
}

void RequestIntake::Read(bool wait_for_apply, LocalMember::ReadDone done) {
  if (deps_.lifecycle.stopping()) return done(ErrStopped());
  if (deps_.lifecycle.repairing()) return done(ErrStoreUnderRepair());
  if (deps_.space_control.left_behind()) return done(ErrDiskFull());
  const ReadGate::AddResult added =
      deps_.reads.Add(deps_.clock.Now() + request_timeout_, done, wait_for_apply);
  if (added == ReadGate::AddResult::kFull) return done(ErrTooManyRequests());
  if (deps_.lifecycle.stopping()) {  // FailAll may have run already
    for (auto& late : deps_.reads.TakeAll()) late(ErrStopped());
  } else if (added == ReadGate::AddResult::kFirst) {
    deps_.driver.WakeForReads();
  }
}

void RequestIntake::FailAll() {
  PINTLE_CHECK(deps_.lifecycle.stopping(), "new requests could still arrive");
  for (auto& done : deps_.proposals.TakeAll()) done(ErrStopped());
  for (auto& done : deps_.reads.TakeAll()) done(ErrStopped());
}

}  // namespace pintle::server::replica
