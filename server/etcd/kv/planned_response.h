// PlannedResponse: a response whose records are read after its call's handler has returned.
//
// The key index plans a response without reading it, so its size is known (kv/read_plan.h). It can
// therefore wait until there is *room*: until its connection and the memory budget can take it
// (net/io/room.h). This class has what reads (planned_read.h) and writes (planned_write_response.h)
// share: the reservation of that room, and the trip to a worker and back.
//
// Owner: its own callbacks. Threads: the call's and a worker, never both at once.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "kv/read_plan.h"
#include "net/grpc/grpc.h"
#include "server/etcd/service.h"

namespace pintle::server::etcd {

class PlannedResponse : public std::enable_shared_from_this<PlannedResponse> {
 public:
  // More would delay the thread's other calls, and Raft if it is the main loop.
  static constexpr size_t kMaxWorkBytesOnCallThread = size_t{1} << 20;

  PlannedResponse(const Service& service, std::shared_ptr<net::GrpcCall> call)
      : service_(service), call_(std::move(call)) {}
  virtual ~PlannedResponse() = default;

  // Drops the work that is still queued when the call ends. Only for a call's sole response.
  void StopWithCall();

 protected:
  // The call's thread. It is called once, unless the call ends while the response waits for room.
  virtual void Respond(const absl::Status& status) = 0;
  // On a worker, with the plan that was given to RunOn. It ends by posting to the call's thread.
  virtual void Work(kv::ReadPlanPtr plan) = 0;

  static bool ReadsMuch(const kv::ReadPlan& plan) {
    return plan.work_bytes() > kMaxWorkBytesOnCallThread;
  }

  // Replaces the reservation, which keeps other calls from taking the room while a worker reads.
  void Reserve(size_t bytes);
  void Release() { Reserve(0); }
  void RunOn(WorkerThreads& workers, kv::ReadPlanPtr plan);
  void Finish(const absl::Status& status);
  void FinishFromWorker(const absl::Status& status);

  const Service& service() const { return service_; }
  net::GrpcCall& call() const { return *call_; }
  size_t reserved_bytes() const { return reserved_bytes_; }

 private:
  void BeginWork();

  const Service& service_;
  const std::shared_ptr<net::GrpcCall> call_;
  kv::ReadPlanPtr queued_plan_;  // from RunOn until a worker takes it
  net::GrpcTrace::Clock::time_point queued_at_;
  std::chrono::nanoseconds queued_for_{};
  net::Room::Reservation reservation_;
  size_t reserved_bytes_ = 0;
  bool is_finished_ = false;
  std::atomic<bool> call_ended_ = false;
};

}  // namespace pintle::server::etcd
