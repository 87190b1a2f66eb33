#include "server/replica/member/member.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/errors.h"
#include "server/replica/leases/min_lease_ttl.h"

namespace pintle::server::replica {

absl::StatusOr<std::unique_ptr<Member>> Member::Open(MemberOptions options,
                                                     const MemberEnvironment& environment) {
  PINTLE_RETURN_IF_ERROR(RaftConfigOf(options).status());
  auto kept = std::make_unique<const MemberOptions>(std::move(options));
  PINTLE_ASSIGN_OR_RETURN(Recovered recovered, Recover(*kept, environment));
  std::unique_ptr<Member> member(new Member(std::move(kept), environment, recovered));
  PINTLE_RETURN_IF_ERROR(member->Start(recovered));
  return member;
}

absl::Status Member::Start(const Recovered& recovered) {
  if (disk_space_.is_monitored()) {
    const ThreadRole::Scope role(kSnapshotThread);
    disk_space_.Measure(/*with_store_files=*/true);
  }
  const ThreadRole::Scope role(kApplyThread);
  const raft::RestoredState& state = recovered.raft_state;
  files_.store->Attach(store_writer_, repair_);
  store_.ObserveSizes(space_sharing_);
  freezer_.HoldForArchive();
  reads_.Applied(state.applied_index);
  hub().NoteTerm(store_.term(), store_.applied_revision());
  PINTLE_RETURN_IF_ERROR(peers_.Start(!driver_.replica().node().conf_state().voters.empty()));
  PINTLE_RETURN_IF_ERROR(timelines_.Start());
  history_guard_.Start(driver_.replica().node(), state.hard_state);
  // The commit index on disk lags. This member may have enforced a later change of permissions.
  Lifecycle::Start start{
      .commit_index = std::max(state.hard_state.commit_index, recovered.last_auth_change),
      .rebuilds_store = !repair_.usable()};
  if (recovered.sole_voter && !options_->standby && !cluster_.timeline()->is_pending())
    start.sole_voter_last_index = recovered.last_index;
  start.blank_founder = !options_->members.empty() && !recovered.store_replaced &&
                        start.commit_index == raft::Index{};
  lifecycle_.Opened(start);
  lifecycle_.Applied(state.applied_index, peers_.HasJoined(), cluster_.AwaitsRise());
  housekeeping_.SampleProgress(driver_.replica());
  origin_ = peers_.Origin();
  return options_->standby ? absl::OkStatus() : StartTransport();
}

absl::Status Member::Activate() {
  loop_mailbox_.Activate();
  return StartTransport();
}

absl::Status Member::StartTransport() {
  return environment_.transport.Start({.data_dir = files_.data_dir->id(),
                                       .feature_level = options_->feature_level,
                                       .peer_urls = options_->peer_urls,
                                       .restored = origin_},
                                      peer_dispatcher_);
}

Member::~Member() {
  Close();
  FailWaiting();
  if (options_->archive_feed != nullptr) options_->archive_feed->DropHeldThrough(INT64_MAX);
  // The mailboxes are destroyed last, but what their tasks own must not outlive the other parts.
  loop_mailbox_.queue().TakeAll();
  snapshot_mailbox_.queue().TakeAll();
  apply_mailbox_.queue().TakeAll();
}

void Member::Close() {
  if (!lifecycle_.Stop()) return;
  lease_asker_.Close();
  defragmenter_.Close();
  environment_.transport.Stop();
}

void Member::FailWaiting() {
  intake_.FailAll();
  kv_hashes_.DropAll(ErrStopped());
}

void Member::AskActivity(uint64_t peer, absl::Duration timeout, ActivityDone done) {
  pintlepb::PeerRequest request;
  request.mutable_activity();
  environment_.transport.Ask(
      raft::MemberId(peer), request, timeout,
      [done = std::move(done)](const pintlepb::PeerResponse* response) mutable {
        if (response == nullptr) return done(absl::UnavailableError("the peer does not respond"));
        done(response->activity_json());
      });
}

void Member::ProposeStamp() {
  loop_mailbox_.Post([this](Replica&) { cluster_clock_.StampNow(); });
}

bool Member::has_waiting_requests() const {
  const size_t own_reads = lifecycle_.round_under_way() ? 1 : 0;
  return proposals_.size() > 0 || reads_.size() > own_reads;
}

void Member::WhenServing(Access access, ServingDone done) {
  lifecycle_.WhenServing(access, std::move(done));
}

void Member::ProposeFor(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
                        ProposeDone done) {
  intake_.Propose(caller, kind, body, std::move(done));
}

void Member::LinearizableRead(ReadDone done) {
  intake_.Read(/*wait_for_apply=*/true, std::move(done));
}

absl::Status Member::CheckRoom(RequestKind kind, std::string_view body) {
  return intake_.CheckRoom(kind, body);
}

void Member::ProposeEncrypted(std::string_view txn, bool is_terminating, ProposeDone done) {
  intake_.Propose(kv::auth::Caller::Cluster(), RequestKind::kTxn, txn, std::move(done),
                  is_terminating);
}

void Member::AdoptToken(std::string token, std::string user) {
  if (!UserOfToken(token))
    tokens_.Issue(std::move(token), std::move(user), environment_.clock.Now());
}

std::optional<std::string> Member::UserOfToken(std::string_view token) {
  return tokens_.Use(token, environment_.clock.Now());
}

void Member::Freeze(FreezeDone done) { freezer_.ScheduleBackup(std::move(done)); }

void Member::RunInBackground(std::function<void()> work) {
  snapshot_mailbox_.Post(std::move(work));
}

void Member::ChangeMembers(MemberChange change, MembersDone done) {
  change_router_.Change(std::move(change), std::move(done));
}

void Member::HashKv(int64_t revision, HashKvDone done) {
  scanner_.ScheduleKvHash(revision, std::move(done));
}

void Member::HashAll(HashKvDone done) { scanner_.ScheduleContentHash(std::move(done)); }

MemberStatus Member::status() const {
  const RaftStatus published = raft_status_.Get();
  // No leader while left behind, so that watches that require one move to another member.
  return {.cluster_id = options_->cluster_id,
          .member_id = options_->member_id,
          .leader_id = space_control_.left_behind() ? 0 : published.soft_state.leader.value(),
          .raft_term = published.term.value(),
          .committed_index = published.commit_index.value(),
          .applied_index = apply_progress_.applied_index().value(),
          .is_leader = published.soft_state.role == raft::Role::kLeader,
          .db_size_bytes = store_.size_bytes(),
          .leader_changes = published.leader_changes,
          .proposals_pending = static_cast<int64_t>(proposals_.size()),
          .proposals_failed = published.proposals_failed};
}

LocalMember::Identity Member::identity() const {
  return {options_->cluster_id, options_->member_id};
}

void Member::RenewLeases(std::vector<kv::LeaseId> ids, RenewDone done) {
  lease_asker_.Ask({LeaseQuestion::Kind::kKeepAlive, std::move(ids)},
                   [done = std::move(done)](const absl::StatusOr<LeaseAnswers>& answers) mutable {
                     if (!answers.ok()) return done(answers.status());
                     std::vector<int64_t> ttls;
                     ttls.reserve(answers->size());
                     for (const LeaseAnswer& answer : *answers) ttls.push_back(answer.ttl_seconds);
                     done(std::move(ttls));
                   });
}

void Member::LeaseTimeToLive(kv::LeaseId id, TimeToLiveDone done) {
  lease_asker_.Ask({LeaseQuestion::Kind::kTimeToLive, {id}},
                   [done = std::move(done)](const absl::StatusOr<LeaseAnswers>& answers) mutable {
                     if (!answers.ok()) return done(answers.status());
                     const LeaseAnswer& answer = answers->front();
                     done(LeaseTime{answer.ttl_seconds, answer.granted_ttl_seconds});
                   });
}

std::vector<kv::LeaseId> Member::leases() const {
  std::vector<kv::LeaseId> ids;
  for (const kv::LeaseInfo& lease : store_.view()->Leases()) ids.push_back(lease.id);
  lessor_.SortByExpiry(ids);
  return ids;
}

int64_t Member::min_lease_ttl_seconds() const {
  return MinLeaseTtlSeconds(options_->election_timeout_ms, options_->heartbeat_interval_ms);
}

}  // namespace pintle::server::replica
