// WriteOperation: what one verb or subresource contributes to a write. The pipeline (pipeline.cc)
// calls it between the phases of admission; it has no way to the store of its own.
//
// Begin, Validate and Plan are pure and run once per attempt. Owner: the write. Thread: the
// exchange's.
#pragma once

#include <memory>
#include <utility>

#include "server/kube/handlers/call.h"
#include "server/kube/registry/plans.h"

namespace pintle::server::kube {

class WriteOperation {
 public:
  virtual ~WriteOperation() = default;

  // Sets what admission is to see: attempt.operation, object and old.
  virtual Result<Done> Begin(WriteAttempt& attempt) = 0;
  // After mutating admission: validates attempt.object.
  virtual Result<Done> Validate(WriteAttempt& /*attempt*/) { return Done{}; }
  // After validating admission: sets attempt.plan.object and attempt.effect.
  virtual Result<Done> Plan(WriteAttempt& attempt) {
    attempt.plan.object = std::move(attempt.object);
    return Done{};
  }
  // After the write, or instead of it in a dry run. By default with plan.object.
  virtual void Respond(const CallPtr& call, WritePlan plan);
  // False: once `plan` is written, Respond needs no more of plan.object than its name.
  virtual bool RespondNeedsObject(const Call& /*call*/, const WritePlan& /*plan*/) const {
    return true;
  }
  // Whether an object that is too large for the store is tried again without its managedFields.
  virtual bool MayDropManagers() const { return false; }

 protected:
  // Of attempt.object, with a warning.
  static void DropRepeatedOwnerReferences(WriteAttempt& attempt, bool after_admission);
  // Whether the default Respond sends the value that the plan stores.
  static bool RespondsWithStoredValue(const Call& call, const WritePlan& plan);
};

// Decodes the request; call.info.options is set by then.
using OperationPtr = std::unique_ptr<WriteOperation>;
using MakeOperation = Result<OperationPtr> (*)(Call& call);

Result<OperationPtr> MakeCreate(Call& call);  // create.cc
Result<OperationPtr> MakeUpdate(Call& call);  // update.cc: PUT and PATCH
Result<OperationPtr> MakeDelete(Call& call);  // delete.cc

}  // namespace pintle::server::kube
