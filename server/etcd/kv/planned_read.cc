#include "server/etcd/kv/planned_read.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/status_macros.h"
#include "kv/errors.h"
#include "server/replica/errors.h"

namespace pintle::server::etcd {

void PlannedRead::ContinueRead(const kv::ReadView& view, kv::ReadPlanPtr plan) {
  confirmed_ = view.sequence();
  if (plan != nullptr) return Admit(std::move(plan));
  ContinueOnWorker(nullptr);
}

// Chooses among the first three rows of the header's table.
void PlannedRead::Admit(kv::ReadPlanPtr plan) {
  PINTLE_CHECK(plan != nullptr, "only a plan tells how much room a read needs");
  // A read whose range has outgrown its reservation comes back here. It must not wait for room that
  // it holds itself.
  Release();
  const bool reads_much = ReadsMuch(*plan);
  is_long_ = is_long_ || reads_much;
  if (!reads_much && call().HasRoom(plan->memory_bytes())) {
    call().trace().Enter(net::GrpcTrace::kRead);
    return Finish(ReadDespiteCompaction(std::move(plan)));
  }
  // A long read can have a small response, as a sort with a limit has. Small responses do not wait
  // for reservations, so one client could fill the workers' queue with such reads. They therefore
  // ask for the room of a large one.
  const size_t bytes =
      std::max(plan->memory_bytes(), is_long_ ? net::Room::kSmallAnswerBytes + 1 : 0);
  if (!call().HasRoom(bytes)) {
    DropResult();
    return call().OnRoom(bytes,
                         [this, self = shared_from_this(), bytes] { ResumeWithRoom(bytes); });
  }
  Reserve(bytes);
  ContinueOnWorker(std::move(plan));
}

// The connection goes on to resume its other waiting calls for as long as there is room. So this
// uses or reserves the room before it returns, or they would all be resumed for the same bytes.
void PlannedRead::ResumeWithRoom(size_t bytes) {
  PINTLE_CHECK(reserved_bytes() == 0, "a read holds no room while it waits for room");
  if (!is_long_) {
    kv::ReadPlanPtr plan;
    const absl::Status status = PlanOnNewestView(kOnTheSpot, plan);
    if (plan != nullptr) return Admit(std::move(plan));
    const bool is_out_of_steps = absl::IsCancelled(status);
    if (!is_out_of_steps) return Finish(status.ok() ? Read(nullptr) : status);
  }
  Reserve(bytes);
  ContinueOnWorker(nullptr);
}

void PlannedRead::ContinueOnWorker(kv::ReadPlanPtr plan) {
  is_long_ = true;
  RunOn(*service().long_reads, std::move(plan));
}

void PlannedRead::Work(kv::ReadPlanPtr plan) {
  if (plan == nullptr) {
    // The size is not known yet, so no record may be read along with the plan.
    const absl::Status planned = PlanOnNewestView({.work_bytes = 0}, plan);
    if (!planned.ok()) return FinishFromWorker(planned);
    // The reservation was made for an earlier plan, if there was one. An eighth more is tolerated,
    // or a range that keeps growing would be planned again and again, and never read.
    if (plan != nullptr && plan->memory_bytes() > reserved_bytes() + reserved_bytes() / 8) {
      return call().executor().Post([this, self = shared_from_this(),
                                     plan = std::move(plan)]() mutable { Admit(std::move(plan)); });
    }
  }
  const absl::Status status = ReadDespiteCompaction(std::move(plan));
  FinishFromWorker(status);
}

absl::Status PlannedRead::PlanOnNewestView(kv::ReadLimits limits, kv::ReadPlanPtr& plan) {
  PINTLE_ASSIGN_OR_RETURN(const auto view, service().member.ServedView(replica::Access::kKeys));
  // While a store is rebuilt, its view can be older than the one that the read was confirmed for. A
  // response from it could lack acknowledged writes.
  if (view->sequence() < confirmed_) return replica::ErrStoreUnderRepair();
  return Plan(*view, limits, plan);
}

// A compaction may have removed the plan's records since it was made. That is no error of a client
// that has asked for the newest state, so the read is repeated on the newest view, in one step. If
// the client has named the compacted revision, that view returns the error again.
absl::Status PlannedRead::ReadDespiteCompaction(kv::ReadPlanPtr plan) {
  if (absl::Status status = Read(plan.get()); !kv::IsCompacted(status)) return status;
  plan = nullptr;
  PINTLE_RETURN_IF_ERROR(PlanOnNewestView(kv::ReadLimits(), plan));
  PINTLE_CHECK(plan == nullptr, "a read without limits leaves nothing to a plan");
  return Read(nullptr);
}

}  // namespace pintle::server::etcd
