#include "server/replica/member.h"

#include <utility>

#include "kv/errors.h"
#include "server/replica/apply/proposal_codec.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kBaseTimeout = absl::Seconds(5);

absl::Status ErrLeftBehind() {
  return absl::UnavailableError("pintle: no space left on this member's disk, use another member");
}

// gRPC's words for a request that was never sent, and the only ones on which etcd's Go client
// repeats a write on its next endpoint.
absl::Status ErrRetryElsewhere() {
  return absl::UnavailableError("there is no connection available");
}

}  // namespace

// Ids count up from a random start: what an earlier run, or another member, has put into the log
// must never be taken for the answer to a request of this run.
Member::Member(MemberOptions options, Doors doors)
    : options_(std::move(options)), doors_(doors), next_request_id_(doors.random.Next()) {}

Member::~Member() {
  Close();
  AnswerWaiting();
}

void Member::Close() {
  if (closed_.exchange(true)) return;
  if (lease_asker_ != nullptr) lease_asker_->Close();
  if (defragmenter_ != nullptr) defragmenter_->Close();
  doors_.transport.Stop();
}

void Member::AnswerWaiting() {
  if (proposals_ == nullptr) return;
  for (auto& done : proposals_->TakeAll()) done(ErrStopped());
  for (auto& done : reads_->TakeAll()) done(ErrStopped());
  kv_hashes_->DropAll(ErrStopped());
}

absl::Duration Member::timeout() const {
  return kBaseTimeout + 2 * absl::Milliseconds(options_.election_timeout_ms);
}

void Member::ProposeFor(kv::auth::Caller caller, RequestKind kind, std::string body,
                        ProposeDone done) {
  if (closed_) return done(ErrStopped());
  if (!repair_->usable()) return done(ErrStoreUnderRepair());
  // Some member would have to stop at it.
  if (const uint32_t level = FeatureLevelOf(kind); level > 0 && level > feature_level()) {
    return done(ErrNotCapable());
  }
  if (const absl::Status full = CheckRoom(kind, body); !full.ok()) return done(full);
  if (body.size() > options_.max_request_bytes) return done(ErrRequestTooLarge());
  if (left_behind_) return done(ErrRetryElsewhere());
  if (backlogged_) return done(ErrTooManyRequests());
  ProposeUnchecked(kind, body, std::move(done), caller);
}

void Member::ProposeUnchecked(RequestKind kind, const std::string& body, ProposeDone done,
                              const kv::auth::Caller& caller) {
  if (closed_) return done(ErrStopped());
  const uint64_t id = ++next_request_id_;
  const raft::Payload payload = EncodeProposal(id, kind, body, caller);
  if (!proposals_->Add(id, payload->size(), doors_.clock.Now() + timeout(), done, payload))
    return done(ErrTooManyRequests());
  if (closed_) {  // between the check above and Add: Close may have answered the others already
    if (auto late = proposals_->Take(id)) (*late)(ErrStopped());
    return;
  }
  driver_->Propose(id, payload);
}

std::optional<std::string> Member::UserOfToken(std::string_view token) {
  return tokens_.Use(token, doors_.clock.Now());
}

void Member::LinearizableRead(ReadDone done) {
  if (ready_) return ConfirmedRead(/*applied=*/true, std::move(done));
  ConfirmedRead(/*applied=*/true, [this, done = std::move(done)](auto view) mutable {
    if (view.ok()) ready_ = true;
    done(std::move(view));
  });
}

// A member publishes its name through the log. A store that has the name therefore has everything
// that was committed before the member joined.
void Member::UpdateReady(raft::Index applied) {
  if (ready_ || applied < ready_index_) return;
  const std::shared_ptr<const MemberList> list = cluster_->list();
  const ClusterMember* self = list->Find(options_.member_id);
  if (restored_ || (self != nullptr && !self->name.empty())) ready_ = true;
}

void Member::ConfirmedRead(bool applied, ReadDone done) {
  if (closed_) return done(ErrStopped());
  if (!repair_->usable()) return done(ErrStoreUnderRepair());
  if (left_behind_) return done(ErrLeftBehind());
  const ReadGate::AddResult added = reads_->Add(doors_.clock.Now() + timeout(), done, applied);
  if (closed_ && added != ReadGate::AddResult::kFull) {
    for (auto& late : reads_->TakeAll()) late(ErrStopped());
    return;
  }
  switch (added) {
    case ReadGate::AddResult::kFirst:
      return driver_->WakeForReads();
    case ReadGate::AddResult::kJoined:
      return;
    case ReadGate::AddResult::kFull:
      return done(ErrTooManyRequests());
  }
}

std::shared_ptr<const kv::ReadView> Member::view() const { return store_->view(); }

watch::Hub& Member::hub() { return *hub_; }

MemberStatus Member::status() const {
  const Driver::Facts facts = driver_->facts();
  MemberStatus status;
  status.cluster_id = options_.cluster_id;
  status.member_id = options_.member_id;
  // As in a partition, so that watches that require a leader move to a member that gets events.
  status.leader_id = left_behind_ ? 0 : facts.soft_state.leader.value();
  status.raft_term = facts.term.value();
  status.committed_index = facts.commit_index.value();
  status.applied_index = apply_worker_->applied_index().value();
  status.is_leader = facts.soft_state.role == raft::Role::kLeader;
  status.ready = ready_;
  status.db_size_bytes = store_->size_bytes();
  status.leader_changes = facts.leader_changes;
  status.proposals_pending = static_cast<int64_t>(proposals_->size());
  status.proposals_failed = facts.proposals_failed;
  return status;
}

void Member::AnswerPeer(const PeerQuestion& question, PeerTransport::Callbacks::Answer answer) {
  LeaseQuestion lease;
  if (question.topic == PeerTopic::kLease && DecodeLeaseQuestion(question.body, lease)) {
    return AnswerLease(lease, [answer = std::move(answer)](const LeaseAnswers& of) mutable {
      answer(EncodeLeaseAnswers(of));
    });
  }
  if (question.topic == PeerTopic::kReport) {
    integrity_->Heard(question.body);
    return answer("");
  }
  MemberChange change;
  if (question.topic == PeerTopic::kMemberChange && DecodeMemberChange(question.body, change)) {
    ChangeAsLeader(std::move(change),
                   [answer = std::move(answer)](const absl::Status& status) mutable {
                     answer(EncodeStatus(status));
                   });
  }
}

}  // namespace pintle::server::replica
