// PlannedRead: a read that is too large, or takes too long, to be done on the spot.
//
//   The read                        Is done
//   has room, and is short          at once, on the call's thread
//   has room, and is long           on a worker, with the room reserved (planned_response.h)
//   has no room                     once there is room, from a new plan
//   is too long even to plan        on a worker, which plans it first
//
// A read keeps no plan while it waits for room. A plan holds its view, so a client that does not
// read its responses could otherwise keep an old state of the store in memory. Planning again is
// correct, because a view that is newer than the confirmed one satisfies the read just as well.
#pragma once

#include <cstddef>

#include "absl/status/status.h"
#include "kv/read_plan.h"
#include "kv/read_view.h"
#include "server/etcd/kv/planned_response.h"

namespace pintle::server::etcd {

// What a call's own thread does without a plan.
inline constexpr kv::ReadLimits kOnTheSpot{.steps = 4096,
                                           .work_bytes = net::Room::kSmallAnswerBytes};

class PlannedRead : public PlannedResponse {
 public:
  using PlannedResponse::PlannedResponse;

  // Takes over after an attempt on `view` within kOnTheSpot. `plan` is null if that attempt ran out
  // of steps.
  void ContinueRead(const kv::ReadView& view, kv::ReadPlanPtr plan);

 protected:
  // Any thread. Replaces the result, and leaves what exceeds the limits to `plan`.
  virtual absl::Status Plan(const kv::ReadView& view, kv::ReadLimits limits,
                            kv::ReadPlanPtr& plan) = 0;
  // Any thread. Completes the result if there is a plan, and encodes it.
  virtual absl::Status Read(kv::ReadPlan* plan) = 0;
  // Frees the part of the result that came with the plan.
  virtual void DropResult() = 0;

 private:
  void Admit(kv::ReadPlanPtr plan);
  void ResumeWithRoom(size_t bytes);
  void ContinueOnWorker(kv::ReadPlanPtr plan);
  void Work(kv::ReadPlanPtr plan) final;
  absl::Status PlanOnNewestView(kv::ReadLimits limits, kv::ReadPlanPtr& plan);
  absl::Status ReadDespiteCompaction(kv::ReadPlanPtr plan);

  kv::Sequence confirmed_;  // of the first view
  bool is_long_ =
      false;  // it has needed a worker, so it is never planned on the call's thread again
};

}  // namespace pintle::server::etcd
