// The write pipeline: the one way from a client's request to the store. Threads: the exchange's.
#pragma once

#include "absl/functional/any_invocable.h"
#include "server/kube/handlers/write/operation.h"

namespace pintle::server::kube {

// Each responds exactly once, now or later.
void HandleWrite(const CallPtr& call, MakeOperation make);
void HandleDeleteCollection(const CallPtr& call);  // delete_collection.cc

// One write of a call. `info` and `operation` live until `done` is called, which never happens when
// the exchange's loop has stopped.
void RunWritePipeline(CallPtr call, const RequestInfo& info, WriteOperation& operation,
                      absl::AnyInvocable<void(Result<WritePlan>)> done);

}  // namespace pintle::server::kube
