// Owners: metadata.managedFields through the façade's writes: in whose name and through which part
// of them fields are written (ownership/managers.h does the rest). Pure functions; any thread.
#pragma once

#include <vector>

#include "object/model/ownership/managers.h"
#include "server/kube/registry/plans.h"

namespace pintle::server::kube {

// What ownership has to know of a write: its manager, what it cannot reach, and other versions.
class OwnedWrite {
 public:
  explicit OwnedWrite(AdmissionRequest& request);
  OwnedWrite(const OwnedWrite&) = delete;
  OwnedWrite& operator=(const OwnedWrite&) = delete;

  const ownership::Write& write() const { return write_; }
  // After write() was used. An error may only mean that a conversion is pending.
  const Result<Done>& conversion_result() const { return converted_; }

 private:
  ownership::Write write_;
  Result<Done> converted_ = Done{};
};

// A new object's fields are its writer's, whatever the client says. Called before the server fills
// in what it decides (addresses, ids): that is nobody's.
void OwnNewObject(const PlanContext& context, Json& object);

// Sets the managedFields of `object`, which is new or replaces attempt.stored. It comes before
// admission, whose changes are nobody's. Managers that the client sent count, and [{}] clears the
// list.
Result<Done> RecordOwners(WriteAttempt& attempt, Json& object);

// Entries that a client may not send.
void ValidateSentOwners(const Json& sent, FieldErrors& errors);

}  // namespace pintle::server::kube
