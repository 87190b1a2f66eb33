#include "server/etcd/kv/planned_write_response.h"

#include <utility>

#include "base/check.h"

namespace pintle::server::etcd {

void PlannedWriteResponse::ContinueWrite(kv::ReadPlanPtr plan) {
  PINTLE_CHECK(plan != nullptr, "a write without a plan has its whole result");
  const size_t bytes = plan->memory_bytes();
  if (call().HasRoom(bytes)) return ReadOnWorker(std::move(plan));
  waiting_plan_ = std::move(plan);
  // This object owns the timer, so a strong reference would keep both alive after the call has
  // gone.
  timeout_ = call().executor().After(kMaxWait, [this, weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    waiting_plan_ = nullptr;
    Finish(absl::DeadlineExceededError(
        "pintle: the request was applied, but its response waited too long behind others"));
  });
  call().OnRoom(bytes, [this, self = shared_from_this()] {
    timeout_ = nullptr;
    if (waiting_plan_ != nullptr) ReadOnWorker(std::move(waiting_plan_));
  });
}

// Apply has already taken whatever was small and in memory, so even a small plan may wait for the
// disk. Small plans have workers of their own, so that they do not queue behind long reads.
void PlannedWriteResponse::ReadOnWorker(kv::ReadPlanPtr plan) {
  WorkerThreads& workers = ReadsMuch(*plan) ? *service().long_reads : *service().write_responses;
  Reserve(plan->memory_bytes());
  RunOn(workers, std::move(plan));
}

void PlannedWriteResponse::Work(kv::ReadPlanPtr plan) {
  const absl::Status status = Read(*plan);
  plan = nullptr;  // the records that it keeps on disk are not needed any more
  FinishFromWorker(status);
}

}  // namespace pintle::server::etcd
