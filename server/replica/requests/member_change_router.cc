#include "server/replica/requests/member_change_router.h"

#include <string>
#include <utility>

#include "proto/pintle/peer.pb.h"
#include "server/replica/errors.h"
#include "server/replica/membership/member_codec.h"

namespace pintle::server::replica {

void MemberChangeRouter::Change(MemberChange change, LocalMember::MembersDone done) {
  if (deps_.lifecycle.stopping()) return done(ErrStopped());
  const raft::SoftState state = deps_.raft_status.Get().soft_state;
  if (state.leader == raft::kNoMember) return done(ErrNoLeader());
  if (state.role != raft::Role::kLeader) return Forward(state.leader, change, std::move(done));
  deps_.proposer.ProposeMemberChange(
      std::move(change),
      [this, done = std::move(done)](const absl::StatusOr<Applied>& applied) mutable {
        Respond(applied.status(), done);
      });
}

void MemberChangeRouter::Forward(raft::MemberId leader, const MemberChange& change,
                                 LocalMember::MembersDone done) {
  pintlepb::PeerRequest request;
  ToProto(change, *request.mutable_member_change());
  deps_.transport.Ask(
      leader, request, deps_.options.request_timeout(),
      [this, done = std::move(done)](const pintlepb::PeerResponse* response) mutable {
        if (response == nullptr || !response->has_member_change()) return done(ErrTimeout());
        const auto& outcome = response->member_change();
        const absl::Status status(static_cast<absl::StatusCode>(outcome.code()), outcome.message());
        if (!status.ok()) return done(status);
        // So that the client's next request to this member sees the change.
        deps_.intake.Read(/*wait_for_apply=*/true,
                          [this, done = std::move(done)](const auto& view) mutable {
                            Respond(view.status(), done);
                          });
      });
}

void MemberChangeRouter::Respond(const absl::Status& status, LocalMember::MembersDone& done) const {
  if (!status.ok()) return done(status);
  done(deps_.cluster.members());
}

}  // namespace pintle::server::replica
