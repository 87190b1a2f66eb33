#include "server/kube/flowcontrol/ticket.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace pintle::server::kube {
namespace {

constexpr int64_t kWideSeats = 10;  // upstream's maximum

}  // namespace

Pause::Pause(Ticket& ticket) : ticket_(ticket) { ticket_.Adjust(1, 0); }

Pause::~Pause() { ticket_.Adjust(-1, 0); }

// Owned by the queue, and used on the exchange's thread.
struct Ticket::Waiting {
  Next next;
  std::unique_ptr<net::Executor::Timer> timer{};
  std::chrono::steady_clock::time_point since = std::chrono::steady_clock::now();
};

Ticket::Ticket(std::shared_ptr<FlowState> state, std::shared_ptr<const FlowSchema> schema,
               std::string flow, std::shared_ptr<UserShare> share)
    : state_(std::move(state)),
      schema_(std::move(schema)),
      flow_(std::move(flow)),
      share_(std::move(share)),
      memory_(share_->account) {}

StatusError Ticket::Reject(std::string_view reason) {
  state_->metrics.rejected.Record(schema_->metric_labels + LabelValues({reason}), 1);
  return Overloaded();
}

std::shared_ptr<net::CpuMeter> Ticket::MakeMeter(bool is_on_worker) const {
  struct BothMeters final : net::CpuMeter {
    void Add(std::chrono::nanoseconds used) override {
      (is_on_worker ? history->worker_meter() : *history).Add(used);
      if (client != nullptr) client->Add(used);
    }

    std::shared_ptr<CpuHistory> history;
    std::shared_ptr<net::CpuMeter> client;
    bool is_on_worker = false;
  };
  if (cpu() == nullptr) return client_;
  auto both = std::make_shared<BothMeters>();
  both->history = cpu();
  both->client = client_;
  both->is_on_worker = is_on_worker;
  return both;
}

bool Ticket::is_short_of_memory() const {
  constexpr size_t kLargeChunkBytes = size_t{1} << 20;
  return !account()->work.Fits(kLargeChunkBytes) || !account()->responses.Fits(kLargeChunkBytes);
}

Result<Done> Ticket::Hold(size_t bytes) {
  const net::Account& own = *account();
  if (own.has_too_many_connections()) return Reject("connections");
  const bool is_blameless =
      own.work.used() + static_cast<int64_t>(bytes) <= net::Budget::kBlamelessBytes;
  if (own.responses.over_share() || (bytes > 0 && !is_blameless && !own.work.Fits(bytes)))
    return Reject("memory");
  memory_.Add(bytes);
  return Done{};
}

void Ticket::TakeSeat(net::HttpExchange& exchange, absl::Duration max_wait, Next next) {
  if (std::exchange(has_entered_, true)) return next(Done{});
  const auto waiting = std::make_shared<Waiting>(Waiting{std::move(next)});
  Seats::OnSeated on_seated = [self = shared_from_this(), waiting = waiting,
                               home = exchange.executor().Share()]() mutable {
    home->Post([self = std::move(self), waiting = std::move(waiting)] {
      self->EndWait(*waiting, /*executes=*/true);
      self->NoteSeated();
      waiting->next(Done{});
    });
  };
  switch (state_->seats.Enter(claim_, schema_->level, std::exchange(flow_, {}), on_seated)) {
    case Seats::Outcome::kSeated:
      state_->metrics.waits.Record(schema_->metric_labels + LabelValues({"true"}), 0);
      NoteSeated();
      return waiting->next(Done{});
    case Seats::Outcome::kQueued:
      return Wait(exchange, max_wait, waiting);
    case Seats::Outcome::kQueueFull:
      return waiting->next(Reject("queue-full"));
    case Seats::Outcome::kConcurrencyLimit:
      return waiting->next(Reject("concurrency-limit"));
  }
}

void Ticket::Wait(net::HttpExchange& exchange, absl::Duration max_wait,
                  const std::shared_ptr<Waiting>& waiting) {
  state_->metrics.queued.Record(schema_->metric_labels, 1);
  const auto give_up = [weak = weak_from_this(),
                        weak_waiting = std::weak_ptr(waiting)](bool timed_out) {
    const TicketPtr self = weak.lock();
    const std::shared_ptr<Waiting> queued = weak_waiting.lock();
    if (self == nullptr || queued == nullptr || !self->state_->seats.Cancel(self->claim_)) return;
    self->EndWait(*queued, /*executes=*/false);
    StatusError error = self->Reject(timed_out ? "time-out" : "cancelled");
    if (timed_out) queued->next(std::move(error));
  };
  waiting->timer = exchange.executor().After(max_wait, [give_up] { give_up(true); });
  exchange.OnClose([give_up] { give_up(false); });
}

void Ticket::EndWait(Waiting& waiting, bool executes) {
  waiting.timer.reset();
  state_->metrics.queued.Record(schema_->metric_labels, -1);
  state_->metrics.waits.Record(
      schema_->metric_labels + LabelValues({executes ? "true" : "false"}),
      std::chrono::duration<double>(std::chrono::steady_clock::now() - waiting.since).count());
}

void Ticket::NoteSeated() {
  is_executing_ = true;
  FlowMetrics& metrics = state_->metrics;
  for (MetricFamily* family : {&metrics.dispatched, &metrics.executing, &metrics.seats})
    family->Record(schema_->metric_labels, 1);
}

bool Ticket::TryReserveDocuments(size_t text_bytes) {
  if (has_documents_) return true;
  if (text_bytes >= kSmallTextBytes) return false;
  memory_.Add(std::min(text_bytes * kDocumentFactor, share_->max_document_bytes));
  return true;
}

void Ticket::ReserveDocuments(net::Executor& executor, size_t text_bytes, Next next) {
  const size_t bytes = std::min(text_bytes * kDocumentFactor, share_->max_document_bytes);
  const auto shared = std::make_shared<Next>(std::move(next));
  auto go = [self = shared_from_this(), bytes, shared](FairSemaphore::PermitPtr permit) {
    self->documents_ = std::move(permit);
    self->has_documents_ = true;
    self->Widen();
    (*shared)(self->Hold(bytes));
  };
  if (!share_->documents.Acquire(executor, "", bytes, std::move(go))) (*shared)(Reject("memory"));
}

void Ticket::Widen() {
  if (!std::exchange(is_wide_, true)) Adjust(0, kWideSeats - 1);
}

void Ticket::Adjust(int pauses, int64_t width) {
  if (const int64_t change = state_->seats.Adjust(claim_, pauses, width); change != 0)
    state_->metrics.seats.Record(schema_->metric_labels, static_cast<double>(change));
}

void Ticket::Leave() {
  documents_.reset();
  const int64_t seats = has_entered_ ? state_->seats.Leave(claim_) : 0;
  if (!std::exchange(is_executing_, false)) return;
  state_->metrics.executing.Record(schema_->metric_labels, -1);
  state_->metrics.seats.Record(schema_->metric_labels, -static_cast<double>(seats));
}

}  // namespace pintle::server::kube
