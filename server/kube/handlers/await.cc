#include "server/kube/handlers/await.h"

#include <algorithm>

#include "object/model/kinds/structural/custom_shape.h"
#include "server/kube/handlers/settle.h"
#include "server/kube/metrics/measured_exchange.h"

namespace pintle::server::kube {
namespace {

bool IsForStore(Wait wait) { return wait == Wait::kRead || wait == Wait::kCommit; }
bool IsHeavy(const Call& call) { return call.ticket != nullptr && call.ticket->is_heavy(); }

// A call to a webhook, and its response while that arrives.
struct ResponseCharge {
  explicit ResponseCharge(const Ticket& ticket) : charge(ticket.account()) {}

  bool MayKeep(size_t more) {
    bytes += more;
    if (bytes > Ticket::kSmallTextBytes) {
      ran_out = !charge.TryAdd(more * Ticket::kDocumentFactor);
    } else {
      charge.Add(more);
    }
    return !ran_out;
  }

  net::Charge charge;
  size_t bytes = 0;
  bool ran_out = false;
};

}  // namespace

void Waiting::AfterStart(const std::shared_ptr<Waiting>& self, const WaitFor& wait) {
  if (std::exchange(self->state_, State::kWaiting) == State::kResumedAtOnce) return End(self);
  self->timed_ = self->call_->measured->timer().Begin(wait.cause, wait.name);
  if (self->wait_ == Wait::kShare || self->wait_ == Wait::kClient)
    self->call_->measured->NoteThrottled();
  if (!IsForStore(self->wait_) && self->wait_ != Wait::kSeat && self->call_->ticket != nullptr)
    self->pause_.emplace(*self->call_->ticket);
}

void Waiting::Resume(std::shared_ptr<Waiting> self) {
  net::Executor& home = self->home_;
  // The store's callbacks are always posted, so that retries do not nest.
  if (!IsForStore(self->wait_) && home.OnThread() && self->state_ == State::kStarting) {
    self->state_ = State::kResumedAtOnce;
    return;
  }
  self->resumed_ = activity::Clock::now();
  if (self->wait_ == Wait::kClient && home.OnThread()) return End(self);
  home.Post([self = std::move(self)]() mutable { QueueIfHeavy(std::move(self)); });
}

// After a commit, only the response is left.
void Waiting::QueueIfHeavy(std::shared_ptr<Waiting> self) {
  if (self->wait_ == Wait::kCommit || !IsHeavy(*self->call_)) return End(self);
  Ticket& ticket = *self->call_->ticket;
  self->call_->measured->NoteThrottled();
  if (!self->pause_) self->pause_.emplace(ticket);
  net::Executor& home = self->home_;
  ticket.QueueLast(home, [self = std::move(self)] { End(self); });
}

void Waiting::End(const std::shared_ptr<Waiting>& self) {
  self->pause_.reset();
  if (self->timed_ != 0) self->call_->measured->timer().End(self->timed_, self->resumed_);
  if (self->call_->is_ended) return;
  if (self->wait_ == Wait::kFilter || self->wait_ == Wait::kCommit) return self->Continue();
  Recheck(self->call_, [self = self] { self->Continue(); });
}

void Recheck(const CallPtr& call, absl::AnyInvocable<void()> next) {
  if (call->is_ended) return;
  // A stream that has begun can carry no other status.
  if (call->rechecks == Rechecks::kNothing || call->measured->has_started()) return next();
  if (call->rechecks == Rechecks::kEverything && CrdHasChanged(*call)) return Restart(call);
  const Verdicts& verdicts = call->verdicts;
  if (verdicts.Holds(std::min(verdicts.authenticated, verdicts.authorized), call->monotonic_now()))
    return next();
  Reauthorize(call, std::move(next));
}

std::optional<int64_t> CurrentCrdRevision(const Call& call) {
  if (!call.has_resource() || call.resource().crd == nullptr) return 0;
  const Resource& own = call.resource();
  const RegistryPtr registry = call.face.kinds.registry();
  if (registry == call.registry) return own.crd->revision;
  const Resource* current = registry->Find(own.group, own.version, own.plural);
  if (current == nullptr || current->crd == nullptr) return std::nullopt;
  const CustomDefinition& crd = *current->crd;
  if (crd.identity != own.crd->identity || crd.is_terminating != own.crd->is_terminating)
    return std::nullopt;
  return crd.revision;
}

void AwaitRoom(const CallPtr& call, size_t bytes, absl::AnyInvocable<void()> next) {
  Await<Done>(
      call, Wait::kClient,
      [&](auto resume) {
        call->reply.exchange->OnRoom(bytes,
                                     [resume = std::move(resume)]() mutable { resume(Done{}); });
      },
      [next = std::move(next)](Done) mutable { next(); });
}

void AwaitWebhook(const CallPtr& call, std::string name, const Callee& callee,
                  absl::Duration timeout, std::string review, const StoreView& view,
                  CalleeClient::Done next) {
  call->ticket->LetOthersParse();
  const auto response = std::make_shared<ResponseCharge>(*call->ticket);
  constexpr size_t kReviewCopies = 3;  // to send, to repeat and to redirect
  response->charge.Add(kReviewCopies * review.size());
  const auto may_keep = [weak = std::weak_ptr(response)](size_t bytes) {
    const std::shared_ptr<ResponseCharge> alive = weak.lock();
    return alive != nullptr && alive->MayKeep(bytes);
  };
  auto take = [response, next = std::move(next)](absl::StatusOr<Json> received) mutable {
    // Not the other server's fault, so no failurePolicy may ignore it.
    if (response->ran_out) received = absl::ResourceExhaustedError("out of memory");
    next(std::move(received));
  };
  auto ask = [=, review = std::move(review)](auto resume) mutable {
    call->face.callees.Ask(callee, timeout, std::move(review), view, call->executor(), may_keep,
                           std::move(resume));
  };
  AwaitService(
      call, callee, view,
      [call, name = std::move(name), ask = std::move(ask), take = std::move(take)]() mutable {
        Await<absl::StatusOr<Json>>(call, {Wait::kOutside, Cause::kWebhook, name}, std::move(ask),
                                    std::move(take));
      });
}

void RunOnWorker(FaceContext& face, Ticket& ticket, net::Executor& home, net::Executor* worker,
                 absl::AnyInvocable<void()> work, absl::AnyInvocable<void()> next) {
  const bool is_heavy = ticket.is_heavy();
  if (worker == nullptr) worker = face.NextWorker(is_heavy);
  if (worker == nullptr) worker = &home;
  // As any request that waits, it has no seat meanwhile.
  auto held = std::pair(ticket.shared_from_this(), std::make_unique<Pause>(ticket));
  auto step = [&home, cpu = ticket.MakeMeter(/*is_on_worker=*/true), held = std::move(held),
               work = std::move(work), next = std::move(next)]() mutable {
    home.Invoke([&] {
      std::optional<net::CpuStep> metered;
      if (cpu != nullptr) metered.emplace(*cpu);
      work();
    });
    home.Post([&home, held = std::move(held), next = std::move(next)]() mutable {
      held.second.reset();
      if (!home.failed()) next();
    });
  };
  is_heavy ? ticket.QueueLast(*worker, std::move(step)) : worker->Post(std::move(step));
}

void AwaitWorker(const CallPtr& call, net::Executor* worker, absl::AnyInvocable<void()> work,
                 absl::AnyInvocable<void()> next) {
  Await<Done>(
      call, {Wait::kOutside, Cause::kProcessing},
      [&](auto resume) {
        RunOnWorker(call->face, *call->ticket, call->executor(), worker, std::move(work),
                    [resume = std::move(resume)]() mutable { resume(Done{}); });
      },
      [next = std::move(next)](Done) mutable { next(); });
}

void Yield(const CallPtr& call, absl::AnyInvocable<void()> next) {
  const bool is_heavy = IsHeavy(*call);
  auto pause = is_heavy ? std::make_unique<Pause>(*call->ticket) : nullptr;
  auto resume = [held = std::pair(call, std::move(pause)),
                 timed = call->measured->timer().Begin(Cause::kQueue),
                 next = std::move(next)]() mutable {
    held.second.reset();
    held.first->measured->timer().End(timed, activity::Clock::time_point());
    next();
  };
  if (!is_heavy) return call->executor().Post(std::move(resume));
  call->measured->NoteThrottled();
  call->ticket->QueueLast(call->executor(), std::move(resume));
}

}  // namespace pintle::server::kube
