// ObjectWriter: the requests that bring back one object of a plan. Blocks.
//
// The object's action says what is still to do. Each step does its requests and sets the next one:
//
//   kCreate    -> kKeep, if one request has restored everything
//              -> kFinish, if its owners, status or field managers have to follow
//              -> kOverwrite, if a controller has meanwhile made an empty one
//   kFinish    -> kKeep
//   kOverwrite -> kKeep, or kAdopt if it also needs an owner back
//   kAdopt     -> kKeep, or kCreate if the garbage collector was faster
//   kDelete    -> kSkip
//
// Between kCreate and kFinish, the object has the annotation kUndoPending. If the undo is
// interrupted, the next run finds that and finishes the object.
//
// Threads may advance different objects at once, unless one of them is an owner of another.
#pragma once

#include "absl/status/status.h"
#include "server/undo/apply/clock.h"
#include "server/undo/apply/console.h"
#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

struct WriteDependencies {
  LiveApi& api;
  Console& console;
  Clock& clock;
};

class ObjectWriter {
 public:
  ObjectWriter(const ObjectPlan& plan, const WriteDependencies& deps)
      : plan_(plan), api_(deps.api), console_(deps.console), clock_(deps.clock) {}

  // Takes steps until the object needs no write, or one fails. Errors: those of LiveApi.
  // UNAVAILABLE also while its deletion lasts. FAILED_PRECONDITION: it waits for another object of
  // the plan. ABORTED: somebody else has changed it since the plan was made.
  absl::Status Advance(PlannedObject& planned) const;

 private:
  absl::Status TakeStep(PlannedObject& planned) const;
  absl::Status Create(PlannedObject& planned) const;
  absl::Status SendCreation(PlannedObject& planned) const;
  bool GiveUpTakenAddress(nlohmann::json& object, const absl::Status& error) const;
  absl::Status AcceptExisting(PlannedObject& planned) const;
  absl::Status Finish(PlannedObject& planned) const;
  absl::Status RestoreStatus(PlannedObject& planned) const;
  absl::Status Overwrite(PlannedObject& planned) const;
  absl::Status Adopt(PlannedObject& planned) const;
  absl::Status Delete(PlannedObject& planned) const;
  absl::Status PatchWithOldManagers(PlannedObject& planned, nlohmann::json metadata) const;

  const ObjectPlan& plan_;
  LiveApi& api_;
  Console& console_;
  Clock& clock_;
};

}  // namespace pintle::server::undo
