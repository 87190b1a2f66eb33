// Member, the part about leases: what is due, and what is answered about them.
#include <string>
#include <utility>
#include <vector>

#include "proto/etcd/rpc.pb.h"
#include "server/replica/apply/proposal_codec.h"
#include "server/replica/errors.h"
#include "server/replica/member.h"

namespace pintle::server::replica {
namespace {

// Keeps the entry quick to apply. The asker repeats the rest of its batch.
constexpr size_t kMaxLoggedRenewals = 1000;

LeaseAnswers AskAgain(const LeaseQuestion& question) { return LeaseAnswers(question.ids.size()); }

std::string EncodeCheckpoints(const std::vector<kv::LeaseCheckpointRequest::Item>& items) {
  etcdserverpb::LeaseCheckpointRequest request;
  for (const auto& item : items) {
    etcdserverpb::LeaseCheckpoint& out = *request.add_checkpoints();
    out.set_id(item.id.value());
    out.set_remaining_ttl(item.remaining_ttl_seconds);
  }
  return request.SerializeAsString();
}

}  // namespace

// A renewal that is acknowledged only once the log has cancelled the lease's checkpoint.
struct Member::LoggedRenewal {
  size_t position = 0;  // in the batch
  kv::LeaseId id;
  uint32_t checkpoint = 0;
};

raft::Payload Member::LeaseRevocation(kv::LeaseId id) {
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(id.value());
  return EncodeProposal(++next_request_id_, RequestKind::kLeaseRevoke, request.SerializeAsString());
}

raft::Payload Member::LeaseCheckpoints(const std::vector<kv::LeaseCheckpointRequest::Item>& items) {
  return EncodeProposal(++next_request_id_, RequestKind::kLeaseCheckpoint,
                        EncodeCheckpoints(items));
}

// Of a leader that has just been confirmed as one: a leader of the past, which was paused or cut
// off, would promise time that the new one knows nothing of. A renewal does not wait for apply,
// which may be held up by its disk: the lessor knows of every revocation as soon as it is in the
// log (Driver::Dispatch).
void Member::AnswerLease(LeaseQuestion question, LeaseAsker::OwnDone done) {
  const bool applied = question.kind != LeaseQuestion::Kind::kKeepAlive;
  AnswerLeaseOf(std::move(question), applied, std::move(done));
}

void Member::AnswerLeaseOf(LeaseQuestion question, bool applied, LeaseAsker::OwnDone done) {
  if (driver_->facts().soft_state.role != raft::Role::kLeader) return done(AskAgain(question));
  ConfirmedRead(applied, [this, question = std::move(question), applied,
                          done = std::move(done)](const auto& confirmed) mutable {
    if (!confirmed.ok()) return done(AskAgain(question));
    AnswerLeaseNow(question, applied, std::move(done));
  });
}

void Member::AnswerLeaseNow(const LeaseQuestion& question, bool applied, LeaseAsker::OwnDone done) {
  const Driver::Facts facts = driver_->facts();
  // Until our own no-op is applied a revocation of an older leader's may still come: no promises.
  if (facts.soft_state.role != raft::Role::kLeader || applier_->no_op_term() < facts.term) {
    return done(AskAgain(question));
  }
  if (question.kind == LeaseQuestion::Kind::kKeepAlive) {
    return RenewAsLeader(question, applied, facts.term, std::move(done));
  }
  LeaseAnswers answers;
  for (const kv::LeaseId id : question.ids) {
    const LeaseTime time = lessor_->TimeToLive(id, doors_.clock.Now());
    answers.push_back({.is_leader = true,
                       .ttl_seconds = time.ttl_seconds,
                       .granted_ttl_seconds = time.granted_ttl_seconds});
  }
  done(answers);
}

void Member::RenewAsLeader(const LeaseQuestion& question, bool applied, raft::Term term,
                           LeaseAsker::OwnDone done) {
  const absl::Time now = doors_.clock.Now();
  LeaseAnswers answers = AskAgain(question);
  std::vector<LoggedRenewal> logged;
  uint64_t renewed = 0;
  bool unknown = false;
  for (size_t i = 0; i < answers.size(); ++i) {
    const Lessor::Renewal renewal = lessor_->KeepAlive(question.ids[i], now);
    if (renewal.unsure || (renewal.replicate && logged.size() == kMaxLoggedRenewals)) continue;
    if (renewal.replicate) logged.push_back({i, question.ids[i], renewal.checkpoint});
    answers[i] = {.is_leader = true,
                  .ttl_seconds = renewal.ttl_seconds,
                  .granted_ttl_seconds = renewal.ttl_seconds};
    if (renewal.ttl_seconds > 0) {
      ++renewed;
    } else {
      unknown = true;
    }
  }
  // Unknown here may mean that its grant is not applied yet.
  if (unknown && !applied) return AnswerLeaseOf(question, /*applied=*/true, std::move(done));
  counters_->leases_renewed.Add(renewed);
  if (logged.empty()) return done(answers);
  PromiseOnceApplied(std::move(logged), term, std::move(answers), std::move(done));
}

// What is left of these leases is in the log: a leader after us would count from there.
void Member::PromiseOnceApplied(std::vector<LoggedRenewal> renewals, raft::Term term,
                                LeaseAnswers answers, LeaseAsker::OwnDone done) {
  std::vector<kv::LeaseCheckpointRequest::Item> items;
  items.reserve(renewals.size());
  for (const LoggedRenewal& renewal : renewals) {
    items.push_back({.id = renewal.id, .remaining_ttl_seconds = 0});
  }
  ProposeUnchecked(RequestKind::kLeaseCheckpoint, EncodeCheckpoints(items),
                   [this, renewals = std::move(renewals), term, answers = std::move(answers),
                    done = std::move(done)](const absl::StatusOr<Applied>& applied) mutable {
                     // Through another leader: its clock was wound, or will be, by what it had
                     // then; it is asked itself.
                     const bool in_term = applied.ok() && applied->raft_term == term.value();
                     for (const auto& [position, id, checkpoint] : renewals) {
                       // Revoked while that took its way through the log: asked again, it says so.
                       if (!in_term || !lessor_->Undone(id, checkpoint)) answers[position] = {};
                     }
                     done(answers);
                   });
}

void Member::AskLeader(LeaseQuestion question, LeaseAsker::Done done) {
  if (closed_) return done(ErrStopped());
  lease_asker_->Ask(std::move(question), std::move(done));
}

void Member::RenewLeases(std::vector<kv::LeaseId> ids, RenewDone done) {
  AskLeader({LeaseQuestion::Kind::kKeepAlive, std::move(ids)},
            [done = std::move(done)](const absl::StatusOr<LeaseAnswers>& answers) mutable {
              if (!answers.ok()) return done(answers.status());
              std::vector<int64_t> ttls;
              ttls.reserve(answers->size());
              for (const LeaseAnswer& answer : *answers) ttls.push_back(answer.ttl_seconds);
              done(std::move(ttls));
            });
}

void Member::LeaseTimeToLive(kv::LeaseId id, TimeToLiveDone done) {
  AskLeader({LeaseQuestion::Kind::kTimeToLive, {id}},
            [done = std::move(done)](const absl::StatusOr<LeaseAnswers>& answers) mutable {
              if (!answers.ok()) return done(answers.status());
              done(LeaseTime{answers->front().ttl_seconds, answers->front().granted_ttl_seconds});
            });
}

std::vector<kv::LeaseId> Member::leases() const {
  std::vector<kv::LeaseId> ids;
  for (const kv::LeaseInfo& lease : store_->view()->Leases()) ids.push_back(lease.id);
  lessor_->SortByExpiry(ids);
  return ids;
}

int64_t Member::min_lease_ttl_seconds() const {
  const int64_t ms = options_.election_timeout_ms * 3 / 2;
  return (ms + 999) / 1000;
}

}  // namespace pintle::server::replica
