// LeaseAsker: questions about leases on their way to whoever leads. Only the leader's clocks count;
// a question that nobody can answer just now (no leader, one that has just been elected or has just
// handed over, one that does not answer) is asked again, as etcd does: a keep-alive must not fail
// because leaders change.
//
//   Ask     our own answer, if we lead; else the leader is asked
//   Retry   each tick: all that wait; those whose time is up are answered
//           "request timed out", or "no leader" when none is known
//
// A question names a batch of leases, and only the unanswered ones are asked again. A leader of an
// earlier release takes one lease per message, so each term starts that way, kMaxUnbatched at a
// time, until a response shows that the leader takes batches (docs/formats/peers.md).
//
// Asking twice is harmless: both questions may be repeated. Threads: any; one mutex, not held while
// asking. `done` is called exactly once, also by Close. Bound: kMaxWaitingLeases.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "raft/types.h"
#include "server/replica/clock.h"
#include "server/replica/peers/peer_questions.h"
#include "server/replica/peers/peer_transport.h"

namespace pintle::server::replica {

class LeaseAsker {
 public:
  static constexpr size_t kMaxWaitingLeases = 250'000;
  static constexpr size_t kMaxUnbatched = 512;

  using Done = absl::AnyInvocable<void(absl::StatusOr<LeaseAnswers>)>;
  using OwnDone = absl::AnyInvocable<void(const LeaseAnswers&)>;
  class OwnMember {
   public:
    virtual ~OwnMember() = default;
    virtual raft::MemberId leader() const = 0;
    virtual raft::Term term() const = 0;
    // Called while this member leads, as far as it knows.
    virtual void Answer(const LeaseQuestion& question, OwnDone done) = 0;
  };
  struct Dependencies {
    raft::MemberId self;
    OwnMember& own;
    PeerTransport& transport;
    const Clock& clock;
    absl::Duration patience;       // with one question
    absl::Duration peer_patience;  // with one peer
  };
  explicit LeaseAsker(const Dependencies& dependencies) : deps_(dependencies) {}

  void Ask(LeaseQuestion question, Done done);
  void Retry();
  // Everybody who waits hears that we have stopped; so does who asks from now on. What a peer has
  // been asked is the transport's to answer.
  void Close();

 private:
  struct Waiter {
    LeaseQuestion question;
    LeaseAnswers answers;
    absl::Time deadline;
    Done done;
  };
  struct Attempt;
  void Try(Waiter waiter);
  void Send(const std::shared_ptr<Attempt>& attempt, std::vector<size_t> positions);
  void Collect(Attempt& attempt, const std::vector<size_t>& positions, const LeaseAnswers& answers);
  void Wait(Waiter waiter);
  bool closed();

  const Dependencies deps_;
  // The term whose leader takes batches. A leader cannot change its release within a term.
  std::atomic<uint64_t> batching_term_ = 0;
  std::mutex mutex_;
  bool closed_ = false;
  std::vector<Waiter> waiting_;
  size_t waiting_leases_ = 0;
};

}  // namespace pintle::server::replica
