// Objects that were stored before one of their fields had a default. Reads serve the stored bytes,
// so the default first appears in an update, where it must not count as the client's change: not
// for the generation, the field managers or admission. Any thread.
#pragma once

#include "server/kube/registry/plans.h"

namespace pintle::server::kube {

// Outside metadata and status.
bool AddsField(const Json& object, const Json& old);

// Gives attempt.stored the defaults that it lacks, except in a workload's pod template. `updated`
// is defaulted. Returns whether attempt.stored has changed.
bool AddNewDefaults(WriteAttempt& attempt, Json& updated);

}  // namespace pintle::server::kube
