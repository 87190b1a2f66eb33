// The subresources that exchange something other than the object itself. Writes and connections
// are operations for the write pipeline; routes.cc says which serves what.
#pragma once

#include "server/kube/handlers/write/operation.h"

namespace pintle::server::kube {

Result<OperationPtr> MakeScale(Call& call);
Result<OperationPtr> MakeBinding(Call& call);
Result<OperationPtr> MakeEviction(Call& call);
Result<OperationPtr> MakeTokenRequest(Call& call);
Result<OperationPtr> MakePodConnection(Call& call);  // exec, attach, portforward

void HandleScaleGet(CallPtr call);
void HandlePodLog(CallPtr call);

}  // namespace pintle::server::kube
