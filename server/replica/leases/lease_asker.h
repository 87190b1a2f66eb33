// LeaseAsker: questions about leases on their way to whoever leads. Only the leader's clocks count;
// a question that nobody can answer just now (no leader, one that has just been elected or has just
// handed over, one that does not answer) is asked again, as etcd does: a keep-alive must not fail
// because leaders change.
//
//   Ask     our own answer, if we lead; else the leader is asked
//   Retry   each tick: all that wait; those whose time is up are answered
//           "request timed out", or "no leader" when none is known
//
// A question names a batch of leases, and only the unanswered ones are asked again.
//
// Asking twice is harmless: both questions may be repeated. Threads: any; one mutex, not held while
// asking. `done` is called exactly once, also by Close. Bound: kMaxWaitingLeases.
#pragma once

#include <cstdint>
#include <mutex>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kv/types.h"
#include "raft/types.h"
#include "server/replica/clock.h"
#include "server/replica/peers/peer_transport.h"

namespace pintle::server::replica {

struct LeaseQuestion {
  enum class Kind : uint8_t { kKeepAlive, kTimeToLive };
  Kind kind = Kind::kKeepAlive;
  std::vector<kv::LeaseId> ids;  // 1 to LocalMember::kMaxRenewalBatch
};
struct LeaseAnswer {
  bool is_leader = false;  // false: ask again, perhaps another member
  int64_t ttl_seconds = 0;
  int64_t granted_ttl_seconds = 0;
};
using LeaseAnswers = std::vector<LeaseAnswer>;  // one for each id of the question, in its order

class LeaseAsker {
 public:
  static constexpr size_t kMaxWaitingLeases = 250'000;

  using Done = absl::AnyInvocable<void(absl::StatusOr<LeaseAnswers>)>;
  using OwnDone = absl::AnyInvocable<void(const LeaseAnswers&)>;
  class OwnMember {
   public:
    virtual ~OwnMember() = default;
    virtual raft::MemberId leader() const = 0;
    virtual raft::Term term() const = 0;  // no message of a later term has been sent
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
  void Try(Waiter waiter);
  void Collect(Waiter waiter, const LeaseAnswers& answers);
  void Wait(Waiter waiter);
  bool closed();

  const Dependencies deps_;
  std::mutex mutex_;
  bool closed_ = false;
  std::vector<Waiter> waiting_;
  size_t waiting_leases_ = 0;
};

}  // namespace pintle::server::replica
