#include "server/replica/workers/peer_dispatcher.h"

#include <utility>

#include "server/replica/membership/founding.h"
#include "server/replica/peers/peer_questions.h"

namespace pintle::server::replica {

void PeerDispatcher::OnMessage(raft::Message message) {
  deps_.loop_mailbox.Receive(std::move(message));
}
void PeerDispatcher::OnUnreachable(raft::MemberId peer) { deps_.loop_mailbox.Unreachable(peer); }
void PeerDispatcher::OnConnected(raft::MemberId peer) { deps_.loop_mailbox.Connected(peer); }
void PeerDispatcher::OnGone(raft::MemberId peer) { deps_.loop_mailbox.LeaderGone(peer); }

// A malformed question gets no response.
void PeerDispatcher::OnQuestion(const PeerQuestion& question, Respond respond) {
  LeaseQuestion lease;
  MemberChange change;
  if (question.topic == PeerTopic::kReport) {
    if (question.body == kActivityQuestion) return respond(deps_.host.ActivityReport());
    if (std::optional<RecordRequest> request = DecodeRecordRequest(question.body))
      return deps_.record_source.Respond(*std::move(request), std::move(respond));
    if (std::optional<std::string> standing = deps_.history_guard.Respond(question.body))
      return respond(*std::move(standing));
    if (!deps_.history_guard.in_dispute()) deps_.integrity.Heard(question.body);
    respond("");
  } else if (question.topic == PeerTopic::kLease && DecodeLeaseQuestion(question.body, lease)) {
    deps_.lease_leader.Answer(lease, [respond = std::move(respond)](const auto& answers) mutable {
      respond(EncodeLeaseAnswers(answers));
    });
  } else if (question.topic == PeerTopic::kMemberChange &&
             DecodeFixedMemberChange(question.body, change)) {
    deps_.proposer.ProposeMemberChange(
        std::move(change), deps_.cluster.list()->feature_level,
        [respond = std::move(respond)](const absl::StatusOr<Applied>& applied) mutable {
          respond(EncodeStatus(applied.status()));
        });
  }
}

std::string PeerDispatcher::OnMembersQuestion() {
  const raft::Index applied = deps_.apply_progress.applied_index();
  if (deps_.cluster.recorded())
    return EncodeJoinFacts({deps_.options.cluster_id, applied, *deps_.cluster.list()});
  return std::string(deps_.lifecycle.is_blank_founder() ? kNoDataResponse : "");
}

std::optional<PeerPage> PeerDispatcher::OnPage(std::string_view path) {
  return deps_.host.PeerPageAt(deps_.member, path);
}

void PeerDispatcher::OnRefused(const HelloRefused& refused) { deps_.timelines.Refused(refused); }

std::string PeerDispatcher::OwnStanding() { return EncodeStanding(deps_.timelines.standing()); }

std::optional<HelloRefused> PeerDispatcher::OnStanding(std::string_view standing) {
  return deps_.timelines.Review(standing);
}

}  // namespace pintle::server::replica
