#include "server/replica/leases/lease_asker.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/replica/errors.h"

namespace pintle::server::replica {

// The messages of one try. Each fills its own positions of the answers, on any thread, and the last
// one to return takes the waiter.
struct LeaseAsker::Attempt {
  Waiter waiter;
  raft::MemberId leader;
  raft::Term term;
  std::atomic<size_t> in_flight = 1;
  std::atomic<bool> progressed = false;
};

void LeaseAsker::Ask(LeaseQuestion question, Done done) {
  LeaseAnswers answers(question.ids.size());
  Try({std::move(question), std::move(answers), deps_.clock.Now() + deps_.patience,
       std::move(done)});
}

void LeaseAsker::Try(Waiter waiter) {
  std::vector<size_t> unanswered;
  for (size_t i = 0; i < waiter.answers.size(); ++i) {
    if (!waiter.answers[i].is_leader) unanswered.push_back(i);
  }
  if (unanswered.empty()) return waiter.done(std::move(waiter.answers));
  // The term first: an old leader's response must not be credited to a newer term.
  const raft::Term term = deps_.own.term();
  const raft::MemberId leader = deps_.own.leader();
  if (leader == raft::kNoMember || closed()) return Wait(std::move(waiter));
  const auto attempt = std::make_shared<Attempt>();
  attempt->waiter = std::move(waiter);
  attempt->leader = leader;
  attempt->term = term;
  if (leader == deps_.self || batching_term_ == term.value()) {
    return Send(attempt, std::move(unanswered));
  }
  unanswered.resize(std::min(unanswered.size(), kMaxUnbatched));
  attempt->in_flight = unanswered.size();
  for (const size_t position : unanswered) Send(attempt, {position});
}

void LeaseAsker::Send(const std::shared_ptr<Attempt>& attempt, std::vector<size_t> positions) {
  const Waiter& waiter = attempt->waiter;
  LeaseQuestion question{waiter.question.kind, {}};
  question.ids.reserve(positions.size());
  for (const size_t position : positions) question.ids.push_back(waiter.question.ids[position]);
  auto collect = [this, attempt, positions = std::move(positions)](const LeaseAnswers& answers) {
    Collect(*attempt, positions, answers);
  };
  if (attempt->leader == deps_.self) return deps_.own.Answer(question, std::move(collect));
  const absl::Duration left = waiter.deadline - deps_.clock.Now();
  deps_.transport.Ask(attempt->leader, EncodeLeaseQuestion(question),
                      std::min(left, deps_.peer_patience),
                      [collect = std::move(collect)](const absl::StatusOr<std::string>& body) {
                        LeaseAnswers answers;
                        if (!body.ok() || !DecodeLeaseAnswers(*body, answers)) answers.clear();
                        collect(answers);
                      });
}

void LeaseAsker::Collect(Attempt& attempt, const std::vector<size_t>& positions,
                         const LeaseAnswers& answers) {
  Waiter& waiter = attempt.waiter;
  if (answers.size() == positions.size()) {
    for (size_t i = 0; i < answers.size(); ++i) waiter.answers[positions[i]] = answers[i];
    if (std::ranges::any_of(answers, &LeaseAnswer::is_leader)) attempt.progressed = true;
    if (waiter.question.kind == LeaseQuestion::Kind::kKeepAlive &&
        answers.front().granted_ttl_seconds > 0) {
      batching_term_ = attempt.term.value();
    }
  }
  if (--attempt.in_flight > 0) return;
  if (!attempt.progressed) return Wait(std::move(waiter));
  waiter.deadline = deps_.clock.Now() + deps_.patience;
  Try(std::move(waiter));
}

bool LeaseAsker::closed() {
  const std::lock_guard lock(mutex_);
  return closed_;
}

void LeaseAsker::Wait(Waiter waiter) {
  std::unique_lock lock(mutex_);
  if (!closed_ && waiting_leases_ < kMaxWaitingLeases) {
    waiting_leases_ += waiter.answers.size();
    waiting_.push_back(std::move(waiter));
    return;
  }
  const bool closed = closed_;
  lock.unlock();
  waiter.done(closed ? ErrStopped() : ErrTooManyRequests());
}

void LeaseAsker::Retry() {
  std::vector<Waiter> waiting;
  {
    const std::lock_guard lock(mutex_);
    waiting.swap(waiting_);
    waiting_leases_ = 0;
  }
  if (waiting.empty()) return;
  const absl::Time now = deps_.clock.Now();
  for (Waiter& waiter : waiting) {
    if (waiter.deadline > now) {
      Try(std::move(waiter));
    } else {
      waiter.done(deps_.own.leader() == raft::kNoMember ? ErrNoLeader() : ErrTimeout());
    }
  }
}

void LeaseAsker::Close() {
  std::vector<Waiter> waiting;
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    waiting.swap(waiting_);
  }
  for (Waiter& waiter : waiting) waiter.done(ErrStopped());
}

}  // namespace pintle::server::replica
