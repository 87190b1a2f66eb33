#include "server/replica/leases/lease_asker.h"

#include <algorithm>
#include <utility>

#include "proto/pintle/peer.pb.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {

void LeaseAsker::Ask(LeaseQuestion question, Done done) {
  LeaseAnswers answers(question.ids.size());
  Try({std::move(question), std::move(answers), deps_.clock.Now() + deps_.patience,
       std::move(done)});
}

void LeaseAsker::Try(Waiter waiter) {
  LeaseQuestion unanswered{waiter.question.kind, {}};
  for (size_t i = 0; i < waiter.answers.size(); ++i) {
    if (!waiter.answers[i].is_leader) unanswered.ids.push_back(waiter.question.ids[i]);
  }
  if (unanswered.ids.empty()) return waiter.done(std::move(waiter.answers));
  const raft::MemberId leader = deps_.own.leader();
  if (leader == raft::kNoMember || closed()) return Wait(std::move(waiter));
  const absl::Duration left = waiter.deadline - deps_.clock.Now();
  auto collect = [this, waiter = std::move(waiter)](const LeaseAnswers& answers) mutable {
    Collect(std::move(waiter), answers);
  };
  if (leader == deps_.self) return deps_.own.Answer(unanswered, std::move(collect));
  pintlepb::PeerRequest request;
  request.mutable_leases()->set_renews(unanswered.kind == LeaseQuestion::Kind::kKeepAlive);
  request.mutable_leases()->set_follower(deps_.self.value());
  request.mutable_leases()->set_term(deps_.own.term().value());
  for (const kv::LeaseId id : unanswered.ids) request.mutable_leases()->add_ids(id.value());
  deps_.transport.Ask(
      leader, request, std::min(left, deps_.peer_patience),
      [collect = std::move(collect)](const pintlepb::PeerResponse* response) mutable {
        LeaseAnswers answers;
        if (response == nullptr) return collect(answers);
        for (const auto& lease : response->leases().leases())
          answers.push_back({lease.is_leader(), lease.ttl_seconds(), lease.granted_ttl_seconds()});
        collect(answers);
      });
}

// `answers` are for the leases that had none, in their order.
void LeaseAsker::Collect(Waiter waiter, const LeaseAnswers& answers) {
  if (std::ssize(answers) != std::ranges::count(waiter.answers, false, &LeaseAnswer::is_leader) ||
      std::ranges::none_of(answers, &LeaseAnswer::is_leader))
    return Wait(std::move(waiter));
  auto next = answers.begin();
  for (LeaseAnswer& answer : waiter.answers) {
    if (!answer.is_leader) answer = *next++;
  }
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
