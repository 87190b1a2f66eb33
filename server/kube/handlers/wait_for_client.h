// Backpressure for reads (net/io/room.h). Thread: the call's.
#pragma once

#include <cstddef>

#include "absl/functional/any_invocable.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// Runs `next` once the connection can take a response of `bytes` (0: not known yet). The call has
// no seat meanwhile.
void WaitForClient(const CallPtr& call, size_t bytes, absl::AnyInvocable<void()> next);  // reads.cc

}  // namespace pintle::server::kube
