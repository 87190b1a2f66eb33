// Await: the one way in which a request waits. It applies three rules:
//
//   1. The request gives up its seat meanwhile.
//   2. It continues on its own thread, and behind all others if its user is heavy.
//   3. Before it continues, it is authorized again, since its token or its permission may have
//      been revoked; and it starts again if its CRD has changed.
//
// Thread: the call's. Reasons: docs/decisions/0020-freshness.md and 0023-flow-control.md.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "server/activity/request_timer.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// What is waited for, and the exceptions that follow from it.
enum class Wait {
  kOutside,  // a webhook, a lock, an index or a worker
  kClient,   // resumes in a step of the call's own, and at once, while there is room
  kFilter,   // part of authentication or authorization, which is not checked again
  kSeat,
  kShare,   // for the user's other requests, which take up its share
  kRead,    // keeps the seat: the store's work is what seats limit
  kCommit,  // likewise, and is not checked again: the write may have taken effect
};

using activity::Cause;

// A wait, and what a slow request's log line blames for it. `name` need only last for the call.
struct WaitFor {
  WaitFor(Wait wait, Cause what, std::string_view its_name = {})
      : kind(wait), cause(what), name(its_name) {}
  WaitFor(Wait wait)  // NOLINT(*-explicit-*): most waits have their kind's usual cause
      : WaitFor(wait, wait == Wait::kRead || wait == Wait::kCommit ? Cause::kCluster
                      : wait == Wait::kClient                      ? Cause::kClient
                                                                   : Cause::kQueue) {}

  Wait kind;
  Cause cause;
  std::string_view name;
};

// Await's state.
class Waiting {
 public:
  Waiting(CallPtr call, Wait wait)
      : call_(std::move(call)), home_(call_->executor()), wait_(wait) {}
  virtual ~Waiting() = default;

  static void AfterStart(const std::shared_ptr<Waiting>& self, const WaitFor& wait);
  static void Resume(std::shared_ptr<Waiting> self);  // any thread

 private:
  enum class State { kStarting, kResumedAtOnce, kWaiting };

  static void QueueIfHeavy(std::shared_ptr<Waiting> self);
  static void End(const std::shared_ptr<Waiting>& self);
  virtual void Continue() = 0;

  const CallPtr call_;
  net::Executor& home_;
  const Wait wait_;
  State state_ = State::kStarting;
  std::optional<Pause> pause_;
  uint32_t timed_ = 0;  // its number in the call's RequestTimer
  activity::Clock::time_point resumed_;
};

// Calls `start(resume)`, which begins the operation. That calls `resume(value)` once, on any
// thread, now or later. `next(value)` follows, unless the request has failed or restarted.
template <typename Value, typename Start, typename Next>
void Await(const CallPtr& call, const WaitFor& wait, Start start, Next next) {
  struct Typed final : Waiting {
    Typed(CallPtr own, Wait kind, Next then)
        : Waiting(std::move(own), kind), next(std::move(then)) {}
    void Continue() override {
      if (value) next(*std::move(value));
    }

    Next next;
    std::optional<Value> value;
  };
  const auto waiting = std::make_shared<Typed>(call, wait.kind, std::move(next));
  start([waiting = waiting](Value value) mutable {
    waiting->value.emplace(std::move(value));
    Waiting::Resume(std::move(waiting));
  });
  Waiting::AfterStart(waiting, wait);
}

// A linearizable read.
template <typename Next>
void AwaitView(const CallPtr& call, Next next, Wait wait = Wait::kRead) {
  Await<absl::StatusOr<StoreView>>(
      call, {wait, Cause::kCluster},
      [&call](auto resume) { call->face.store.Read(std::move(resume)); }, std::move(next));
}

// Until the connection can take a response of `bytes`; 0: that is not known yet (net/io/room.h).
void AwaitRoom(const CallPtr& call, size_t bytes, absl::AnyInvocable<void()> next);

// Posts the text of a review to a webhook, and charges its response to the user. IsOverload if that
// does not fit. `name` is for the log. `view`: where a Service is looked up.
void AwaitWebhook(const CallPtr& call, std::string name, const Callee& callee,
                  absl::Duration timeout, std::string review, const StoreView& view,
                  CalleeClient::Done next);

// Runs `work` on `worker`, or with null on one for heavy requests. `next` must keep alive what
// `work` uses, and is dropped if that throws.
void AwaitWorker(const CallPtr& call, net::Executor* worker, absl::AnyInvocable<void()> work,
                 absl::AnyInvocable<void()> next);

// The same for a response that has left its call. `next` runs on `home`, and is destroyed there.
void RunOnWorker(FaceContext& face, Ticket& ticket, net::Executor& home, net::Executor* worker,
                 absl::AnyInvocable<void()> work, absl::AnyInvocable<void()> next);

// Between two slices of work: lets the thread serve its other clients.
void Yield(const CallPtr& call, absl::AnyInvocable<void()> next);

// The present revision of the request's CRD, or 0 if it has none. nullopt: the CRD has changed in a
// way that matters to the request.
std::optional<int64_t> CurrentCrdRevision(const Call& call);
inline bool CrdHasChanged(const Call& call) { return !CurrentCrdRevision(call).has_value(); }

// The third rule alone, for the moment before a write.
void Recheck(const CallPtr& call, absl::AnyInvocable<void()> next);

// These two are in server/kube/filters.cc. Calls `next`, or responds with the error.
void Reauthorize(const CallPtr& call, absl::AnyInvocable<void()> next);
// Ends `call`, and sends a copy of it through the filters.
void Restart(const CallPtr& call);

}  // namespace pintle::server::kube
