#include "server/etcd/kv/planned_response.h"

#include "base/check.h"

namespace pintle::server::etcd {

void PlannedResponse::StopWithCall() {
  call_->OnClose([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->call_ended_ = true;
  });
}

void PlannedResponse::Reserve(size_t bytes) {
  reservation_ = bytes == 0 ? nullptr : call_->Reserve(bytes);
  reserved_bytes_ = bytes;
}

void PlannedResponse::RunOn(WorkerThreads& workers, kv::ReadPlanPtr plan) {
  PINTLE_CHECK(queued_plan_ == nullptr && !is_finished_, "a response takes one step at a time");
  queued_plan_ = std::move(plan);
  call_->trace().Enter(net::GrpcTrace::kRead);
  queued_at_ = net::GrpcTrace::Clock::now();
  // If the workers' queue is full or they have stopped, the call's own thread does the work.
  if (!workers.Do(call_->executor(), [self = shared_from_this()] { self->BeginWork(); }))
    BeginWork();
}

void PlannedResponse::BeginWork() {
  queued_for_ += net::GrpcTrace::Clock::now() - queued_at_;
  kv::ReadPlanPtr plan = std::move(queued_plan_);
  if (call_ended_) return FinishFromWorker(absl::CancelledError());
  Work(std::move(plan));
}

void PlannedResponse::FinishFromWorker(const absl::Status& status) {
  call_->executor().Post([self = shared_from_this(), status] { self->Finish(status); });
}

void PlannedResponse::Finish(const absl::Status& status) {
  PINTLE_CHECK(!is_finished_, "a response is finished once");
  is_finished_ = true;
  // Only the call's thread may touch the trace, so the wait for a worker has counted as reading.
  net::GrpcTrace& trace = call_->trace();
  trace.Leave(net::GrpcTrace::kRead);
  trace.spent[net::GrpcTrace::kRead] -= queued_for_;
  trace.spent[net::GrpcTrace::kQueue] += queued_for_;
  Respond(status);
  // From here on, the connection's backlog accounts for the response's bytes.
  Release();
}

}  // namespace pintle::server::etcd
