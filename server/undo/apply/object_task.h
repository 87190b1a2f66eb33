// ObjectTask: how far the schedule has come with one object of a plan.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

enum class TaskState : uint8_t {
  kReady,        // it has not been tried
  kDeferred,     // it lets objects of earlier stages go first, which may yet succeed
  kBlocked,      // it needs an object that is missing, so it is tried again after any other's write
  kUnavailable,  // the cluster cannot take it yet, as while its deletion lasts or a webhook is down
  kDenied,       // a policy, a quota or a permission has rejected it
  kFailed,       // no further attempt can succeed
  kDone,         // it needs no further write
};

struct ObjectTask {
  PlannedObject* planned = nullptr;
  TaskState state = TaskState::kReady;
  absl::Time tried_at = absl::InfinitePast();
  // Until then, later stages wait for it to be created, or for the server to enforce it.
  absl::Time awaited_until = absl::InfinitePast();
  bool is_wait_announced = false;
  bool is_requeued = false;  // the final check has found it deleted, which is repaired only once
};

inline bool IsDenial(const absl::Status& result) {
  return absl::IsInvalidArgument(result) || absl::IsPermissionDenied(result);
}

}  // namespace pintle::server::undo
