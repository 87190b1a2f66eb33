// The subresources that exchange something other than the object itself. Writes and connections
// are operations for the write pipeline; routes.cc says which serves what.
#pragma once

#include "server/kube/handlers/write/operation.h"

namespace pintle::server::kube {

Result<OperationPtr> MakeScale(Call& call);
Result<OperationPtr> MakeBinding(Call& call);
Result<OperationPtr> MakeEviction(Call& call);
Result<OperationPtr> MakeTokenRequest(Call& call);

// Stores a new generated signing key, unless a young one exists by then. Then calls `next`, or
// fails the request.
void RenewTokenKeys(const CallPtr& call, absl::AnyInvocable<void()> next);

void HandleScaleGet(CallPtr call);
void HandlePodLog(CallPtr call);
void HandlePodStream(CallPtr call);  // exec, attach, portforward
void HandleProxy(CallPtr call);      // of pods, services and nodes

}  // namespace pintle::server::kube
