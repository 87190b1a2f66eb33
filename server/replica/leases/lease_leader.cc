#include "server/replica/leases/lease_leader.h"

#include <optional>
#include <utility>

#include "raft/quorum.h"
#include "server/replica/leases/lease_expiry.h"

namespace pintle::server::replica {
namespace {

// Keeps the entry quick to apply. The asker repeats the rest of its batch.
constexpr size_t kMaxLoggedRenewals = 1000;

LeaseAnswers AskAgain(const LeaseQuestion& question) { return LeaseAnswers(question.ids.size()); }

}  // namespace

raft::MemberId LeaseLeader::leader() const { return deps_.raft_status.Get().soft_state.leader; }

void LeaseLeader::Answer(const LeaseQuestion& question, Done done) {
  Confirm(question, question.kind != LeaseQuestion::Kind::kKeepAlive, std::move(done));
}

// As for a follower's read index (raft/leader.cc): if the two are a quorum, no later leader had
// been elected when the client asked, and a round of heartbeats would prove no more.
void LeaseLeader::AnswerFollower(const raft::RawNode& node, raft::MemberId follower,
                                 raft::Term term, const LeaseQuestion& question, Done done) {
  const raft::SoftState state = node.soft_state();
  const auto is_one_of_the_two = [&](raft::MemberId voter) -> std::optional<bool> {
    return voter == state.leader || voter == follower;
  };
  const bool is_confirmed =
      state.role == raft::Role::kLeader && node.term() == term &&
      deps_.apply_progress.no_op_term() == term &&
      raft::Quorum(node.conf_state()).Votes(is_one_of_the_two) == raft::VoteResult::kWon;
  const bool is_applied = deps_.apply_progress.applied_index() >= node.commit_index();
  if (!is_confirmed || (!is_applied && question.kind != LeaseQuestion::Kind::kKeepAlive))
    return Answer(question, std::move(done));
  OnConfirmed(question, /*waited_for_apply=*/is_applied, std::move(done));
}

void LeaseLeader::Confirm(LeaseQuestion question, bool wait_for_apply, Done done) {
  if (deps_.raft_status.Get().soft_state.role != raft::Role::kLeader)
    return done(AskAgain(question));
  deps_.intake.Read(wait_for_apply, [this, question = std::move(question), wait_for_apply,
                                     done = std::move(done)](const auto& confirmed) mutable {
    if (!confirmed.ok()) return done(AskAgain(question));
    OnConfirmed(question, wait_for_apply, std::move(done));
  });
}

void LeaseLeader::OnConfirmed(const LeaseQuestion& question, bool waited_for_apply, Done done) {
  const RaftStatus status = deps_.raft_status.Get();
  // Until this term's no-op is applied, an earlier leader's revocation may still come.
  if (status.soft_state.role != raft::Role::kLeader ||
      deps_.apply_progress.no_op_term() < status.term)
    return done(AskAgain(question));
  if (question.kind == LeaseQuestion::Kind::kKeepAlive)
    return Renew(question, waited_for_apply, status.term, std::move(done));
  LeaseAnswers answers;
  for (const kv::LeaseId id : question.ids) {
    const LocalMember::LeaseTime time = deps_.lessor.TimeToLive(id, deps_.clock.Now());
    answers.push_back({.is_leader = true,
                       .ttl_seconds = time.ttl_seconds,
                       .granted_ttl_seconds = time.granted_ttl_seconds});
  }
  done(answers);
}

void LeaseLeader::Renew(const LeaseQuestion& question, bool waited_for_apply, raft::Term term,
                        Done done) {
  const absl::Time now = deps_.clock.Now();
  LeaseAnswers answers = AskAgain(question);
  std::vector<LoggedRenewal> logged;
  uint64_t renewed = 0;
  bool unknown = false;
  for (size_t i = 0; i < answers.size(); ++i) {
    const Lessor::Renewal renewal = deps_.lessor.KeepAlive(question.ids[i], now);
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
  // The grant of an unknown lease may be committed but not applied yet.
  if (unknown && !waited_for_apply)
    return Confirm(question, /*wait_for_apply=*/true, std::move(done));
  deps_.counters.leases_renewed.Add(renewed);
  if (logged.empty()) return done(answers);
  CancelCheckpoints(std::move(logged), term, std::move(answers), std::move(done));
}

// The log has the remaining time of these leases, and the next leader would count from there.
void LeaseLeader::CancelCheckpoints(std::vector<LoggedRenewal> renewals, raft::Term term,
                                    LeaseAnswers answers, Done done) {
  std::vector<kv::LeaseCheckpointRequest::Item> items;
  items.reserve(renewals.size());
  for (const LoggedRenewal& renewal : renewals)
    items.push_back({.id = renewal.id, .remaining_ttl_seconds = 0});
  deps_.proposer.ProposeInternal(
      RequestKind::kLeaseCheckpoint, EncodeLeaseCheckpoints(items),
      [this, renewals = std::move(renewals), term, answers = std::move(answers),
       done = std::move(done)](const absl::StatusOr<Applied>& applied) mutable {
        // The question is repeated if another leader's clock counts by now, or if the lease was
        // revoked while the entry was on its way.
        const bool same_term = applied.ok() && applied->raft_term == term.value();
        for (const auto& [position, id, checkpoint] : renewals) {
          if (!same_term || !deps_.lessor.Undone(id, checkpoint)) answers[position] = {};
        }
        done(answers);
      });
}

}  // namespace pintle::server::replica
