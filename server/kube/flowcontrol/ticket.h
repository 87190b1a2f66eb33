// Ticket: one request's seat and its part of its user's memory, until the request's work has ended.
// Thread: the request's, or any one at a time.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "net/http/http.h"
#include "net/io/budget.h"
#include "server/kube/flowcontrol/flow_metrics.h"
#include "server/kube/flowcontrol/flow_rules.h"
#include "server/kube/flowcontrol/user_shares.h"
#include "server/kube/meta/status_error.h"

namespace pintle::server::kube {

// What tickets share. They may outlive their FlowController.
struct FlowState {
  Seats seats;
  FlowMetrics metrics;
};

class Ticket;
using TicketPtr = std::shared_ptr<Ticket>;

// While one exists, the request waits for something outside the member, and has no seat.
class Pause : public std::enable_shared_from_this<Pause> {
 public:
  explicit Pause(TicketPtr ticket);
  ~Pause();
  Pause(const Pause&) = delete;
  Pause& operator=(const Pause&) = delete;

  // Lets the user's other large writes go ahead. Returns a net::HttpClientRequest::may_keep, which
  // charges the response.
  std::function<bool(size_t)> CallWebhook();
  // Not the other server's fault, so no failurePolicy may ignore it.
  bool ran_out_of_memory() const { return ran_out_; }

 private:
  bool MayKeep(size_t bytes);

  const TicketPtr ticket_;
  net::Charge response_;
  size_t response_bytes_ = 0;
  bool ran_out_ = false;
};
using PausePtr = std::shared_ptr<Pause>;

class Ticket : public std::enable_shared_from_this<Ticket> {
 public:
  // A document, with its copies, takes about this many times its text.
  static constexpr size_t kDocumentFactor = 10;

  Ticket(std::shared_ptr<FlowState> state, std::shared_ptr<const FlowSchema> schema,
         std::string flow, std::shared_ptr<UserShare> share);
  ~Ticket() { Leave(); }
  Ticket(const Ticket&) = delete;
  Ticket& operator=(const Ticket&) = delete;

  const std::shared_ptr<const FlowSchema>& schema() const { return schema_; }
  const std::shared_ptr<net::Account>& account() const { return share_->account; }

  // Charges more to the request. 429 if the user is over any of its shares; `bytes` may be 0.
  Result<Done> Hold(size_t bytes);
  // The same for what exists already.
  void Add(size_t bytes) { memory_.Add(bytes); }

  // `next` runs now or later, with a seat or with 429, or never if the client leaves first.
  using Next = absl::AnyInvocable<void(Result<Done>)>;
  void TakeSeat(net::HttpExchange& exchange, absl::Duration max_wait, Next next);
  // Before a write parses `text_bytes`. Large ones wait for the user's others.
  void ReserveDocuments(net::Executor& executor, size_t text_bytes, Next next);
  // For a request that has turned out to be expensive: it counts as many from now on.
  void Widen();
  PausePtr BeginPause() { return std::make_shared<Pause>(shared_from_this()); }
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
  const std::string flow_;
  const std::shared_ptr<UserShare> share_;
  net::Charge memory_;
  FairSemaphore::PermitPtr documents_;
  Seats::Claim claim_;
  bool has_entered_ = false, is_executing_ = false, is_wide_ = false;
};

}  // namespace pintle::server::kube
