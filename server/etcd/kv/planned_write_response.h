// PlannedWriteResponse: the response to an applied write whose ranges or previous values are still
// unread. It waits for room, and a worker then reads them (planned_response.h).
//
// Only apply can make a write's plan, because it describes the state in the middle of that write.
// So unlike a read, this response keeps its plan while it waits.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/etcd/kv/planned_response.h"

namespace pintle::server::etcd {

class PlannedWriteResponse : public PlannedResponse {
 public:
  // The plan keeps compacted records and a replaced store on disk, so it must not wait for ever.
  static constexpr absl::Duration kMaxWait = absl::Minutes(1);

  using PlannedResponse::PlannedResponse;

  void ContinueWrite(kv::ReadPlanPtr plan);

 protected:
  // On a worker. Completes the write's result.
  virtual absl::Status Read(kv::ReadPlan& plan) = 0;

 private:
  void ReadOnWorker(kv::ReadPlanPtr plan);
  void Work(kv::ReadPlanPtr plan) final;

  kv::ReadPlanPtr waiting_plan_;  // null once there is room, or the wait has timed out
  std::unique_ptr<net::Executor::Timer> timeout_;
};

}  // namespace pintle::server::etcd
