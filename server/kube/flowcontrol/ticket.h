// Ticket: one request's seat and its part of its user's memory, until the request's work has ended.
// Thread: the request's, or any one at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "net/http/http.h"
#include "net/io/budget.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/flowcontrol/flow_metrics.h"
#include "server/kube/flowcontrol/flow_rules.h"
#include "server/kube/flowcontrol/last_queue.h"
#include "server/kube/flowcontrol/user_shares.h"

namespace pintle::server::kube {

// What tickets share. They may outlive their FlowController.
struct FlowState {
  Seats seats;
  LastQueue last, very_last;  // apart, so that only users with long steps sit out their rests
  FlowMetrics metrics;
};

class Ticket;
using TicketPtr = std::shared_ptr<Ticket>;

// While one exists, the request has no seat. Only for Await (handlers/await.h).
class Pause {
 public:
  explicit Pause(Ticket& ticket);
  ~Pause();
  Pause(const Pause&) = delete;
  Pause& operator=(const Pause&) = delete;

 private:
  Ticket& ticket_;
};

class Ticket : public std::enable_shared_from_this<Ticket> {
 public:
  // A document, with its copies, takes about this many times its text.
  static constexpr size_t kDocumentFactor = 10;
  static constexpr size_t kSmallTextBytes = size_t{64} << 10;

  Ticket(std::shared_ptr<FlowState> state, std::shared_ptr<const FlowSchema> schema,
         std::string flow, std::shared_ptr<UserShare> share);
  ~Ticket() { Leave(); }
  Ticket(const Ticket&) = delete;
  Ticket& operator=(const Ticket&) = delete;

  const std::shared_ptr<const FlowSchema>& schema() const { return schema_; }
  const std::shared_ptr<net::Account>& account() const { return share_->account; }
  // A streamed response may always add one chunk, so chunks must be small while this holds.
  bool is_short_of_memory() const;
  // Null: the user never queues last.
  const std::shared_ptr<CpuHistory>& cpu() const { return share_->cpu; }
  // `client` is charged for the CPU time of every user, also of one without a history.
  void ChargeCpuTo(std::shared_ptr<net::CpuMeter> client) { client_ = std::move(client); }
  std::shared_ptr<net::CpuMeter> MakeMeter(bool is_on_worker) const;  // null: nobody is charged
  bool is_heavy() const { return !is_spared_ && cpu() != nullptr && cpu()->IsHeavy(); }
  bool has_long_steps() const { return is_heavy() && cpu()->HasLongSteps(); }
  // For an administrator, a health check, or a request that holds what other users wait for.
  void SpareFromQueueingLast() { is_spared_ = true; }
  void QueueLast(net::Executor& executor, absl::AnyInvocable<void()> step) {
    (has_long_steps() ? state_->very_last : state_->last)
        .Add(executor, cpu().get(), std::move(step));
  }

  // Charges more to the request. 429 if the user is over any of its shares; `bytes` may be 0.
  Result<Done> Hold(size_t bytes);
  // The same for what exists already.
  void Add(size_t bytes) { memory_.Add(bytes); }

  // `next` runs now or later, with a seat or with 429, or never if the client leaves first.
  using Next = absl::AnyInvocable<void(Result<Done>)>;
  void TakeSeat(net::HttpExchange& exchange, absl::Duration max_wait, Next next);
  // Before a write parses `text_bytes`. False: it is large, and waits for the user's others.
  // A request that restarts keeps what it has.
  bool TryReserveDocuments(size_t text_bytes);
  void ReserveDocuments(net::Executor& executor, size_t text_bytes, Next next);
  // Before a webhook is called: the user's other large writes go ahead. The memory stays charged.
  void LetOthersParse() { documents_.reset(); }
  // For a request that has turned out to be expensive: it counts as many from now on.
  void Widen();
  // Another server does the rest. It needs no seat any more, but counts toward its flow's limit.
  void HandOver() { Adjust(1, 0); }
  // Once only a stream is left of the request.
  void Leave();

 private:
  friend class Pause;
  struct Waiting;

  StatusError Reject(std::string_view reason);
  void Wait(net::HttpExchange& exchange, absl::Duration max_wait,
            const std::shared_ptr<Waiting>& waiting);
  void EndWait(Waiting& waiting, bool executes);
  void NoteSeated();
  void Adjust(int pauses, int64_t width);

  const std::shared_ptr<FlowState> state_;
  const std::shared_ptr<const FlowSchema> schema_;
  std::string flow_;  // until it has asked for a seat
  const std::shared_ptr<UserShare> share_;
  std::shared_ptr<net::CpuMeter> client_;
  net::Charge memory_;
  FairSemaphore::PermitPtr documents_;
  Seats::Claim claim_;
  bool has_entered_ = false, is_executing_ = false, is_wide_ = false, is_spared_ = false,
       has_documents_ = false;
};

}  // namespace pintle::server::kube
