#include "server/replica/workers/peer_dispatcher.h"

#include <utility>

#include "proto/pintle/peer.pb.h"
#include "server/replica/membership/member_codec.h"
#include "server/replica/timelines/timeline_status_codec.h"

namespace pintle::server::replica {

void PeerDispatcher::OnMessage(raft::Message message) {
  deps_.loop_mailbox.Receive(std::move(message));
}
void PeerDispatcher::OnUnreachable(raft::MemberId peer) { deps_.loop_mailbox.Unreachable(peer); }
void PeerDispatcher::OnConnected(raft::MemberId peer) {
  deps_.loop_mailbox.Connected(peer);
  deps_.integrity.PeerConnected();
}
void PeerDispatcher::OnGone(raft::MemberId peer) { deps_.loop_mailbox.LeaderGone(peer); }

// An unknown or invalid request gets no response.
void PeerDispatcher::OnRequest(const pintlepb::PeerRequest& request, Respond respond) {
  pintlepb::PeerResponse response;
  switch (request.body_case()) {
    case pintlepb::PeerRequest::kLeases:
      return OnLeaseRequest(request, std::move(respond));
    case pintlepb::PeerRequest::kMemberChange:
      return OnMemberChange(request, std::move(respond));
    case pintlepb::PeerRequest::kRecords:
      if (RecordRequest records; FromProto(request.records(), records))
        deps_.record_source.Respond(std::move(records), std::move(respond));
      return;
    case pintlepb::PeerRequest::kStatus:
      if (!deps_.history_guard.in_dispute()) deps_.integrity.Heard(request.status());
      return respond(response);
    case pintlepb::PeerRequest::kCheckNotice:
      if (!deps_.history_guard.in_dispute()) deps_.integrity.Heard(request.check_notice());
      return respond(response);
    case pintlepb::PeerRequest::kTimelineStatus: {
      TimelineStatus other;
      if (!FromProto(request.timeline_status(), other)) return;
      deps_.history_guard.Compare(other);
      *response.mutable_timeline_status() = OwnTimelineStatus();
      return respond(response);
    }
    case pintlepb::PeerRequest::kActivity:
      response.set_activity_json(deps_.host.ActivityReport());
      return respond(response);
    case pintlepb::PeerRequest::kClock:
      deps_.cluster_clock.Read(*response.mutable_clock());
      deps_.loop_mailbox.Post([this](Replica&) { deps_.cluster_clock.AskUnmeasured(); });
      return respond(response);
    case pintlepb::PeerRequest::BODY_NOT_SET:
      return;
  }
}

void PeerDispatcher::OnLeaseRequest(const pintlepb::PeerRequest& request, Respond respond) {
  using Kind = LeaseQuestion::Kind;
  LeaseQuestion question{request.leases().renews() ? Kind::kKeepAlive : Kind::kTimeToLive, {}};
  for (const int64_t id : request.leases().ids()) question.ids.emplace_back(id);
  if (question.ids.empty()) return;
  auto done = [respond = std::move(respond)](const LeaseAnswers& answers) mutable {
    pintlepb::PeerResponse response;
    for (const LeaseAnswer& answer : answers) {
      auto& lease = *response.mutable_leases()->add_leases();
      lease.set_is_leader(answer.is_leader);
      lease.set_ttl_seconds(answer.ttl_seconds);
      lease.set_granted_ttl_seconds(answer.granted_ttl_seconds);
    }
    respond(response);
  };
  // While histories differ, Raft's messages are kept apart too.
  if (request.leases().term() == 0 || deps_.history_guard.in_dispute())
    return deps_.lease_leader.Answer(question, std::move(done));
  deps_.loop_mailbox.Post([this, follower = raft::MemberId(request.leases().follower()),
                           term = raft::Term(request.leases().term()),
                           question = std::move(question),
                           done = std::move(done)](Replica& replica) mutable {
    deps_.lease_leader.AnswerFollower(replica.node(), follower, term, question, std::move(done));
  });
}

void PeerDispatcher::OnMemberChange(const pintlepb::PeerRequest& request, Respond respond) {
  MemberChange change;
  if (!FromProto(request.member_change(), change)) return;
  deps_.proposer.ProposeMemberChange(
      std::move(change),
      [respond = std::move(respond)](const absl::StatusOr<Applied>& applied) mutable {
        pintlepb::PeerResponse response;
        response.mutable_member_change()->set_code(static_cast<uint32_t>(applied.status().code()));
        response.mutable_member_change()->set_message(std::string(applied.status().message()));
        respond(response);
      });
}

MemberListResponse PeerDispatcher::OnMemberListRequest() {
  const raft::Index applied = deps_.apply_progress.applied_index();
  if (!deps_.cluster.recorded()) return {.has_no_data = deps_.lifecycle.is_blank_founder()};
  return {.facts = JoinFacts{deps_.options.cluster_id, applied, *deps_.cluster.list()},
          .token = deps_.timelines.timeline_status().token};
}

std::optional<PeerPage> PeerDispatcher::OnPage(std::string_view path) {
  return deps_.host.PeerPageAt(deps_.member, path);
}

void PeerDispatcher::OnRefused(const HelloRefused& refused) { deps_.timelines.Refused(refused); }

pintlepb::TimelineStatus PeerDispatcher::OwnTimelineStatus() {
  return ToProto(deps_.timelines.timeline_status());
}

std::optional<HelloRefused> PeerDispatcher::OnTimelineStatus(
    const pintlepb::TimelineStatus& timeline_status) {
  TimelineStatus other;
  if (!FromProto(timeline_status, other))
    return HelloRefused{.text = "the hello has no valid timeline status"};
  return deps_.timelines.Review(other);
}

}  // namespace pintle::server::replica
