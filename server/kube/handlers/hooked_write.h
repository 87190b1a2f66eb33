// RunHookedWrite: a write that webhooks have a say in.
//
// The write is planned to see its object; the mutating webhooks are asked about it, one after the
// other, and each may change it; it is planned again with what they made of it, on the same view;
// the validating ones are asked about the outcome, all at once; then it is written, guarded by what
// everybody saw. When a guard breaks all of it begins anew. Threads: the exchange's.
#pragma once

#include <memory>

#include "server/kube/admission/webhook/hook_stage.h"
#include "server/kube/handlers/call.h"
#include "server/kube/storage/write_loop.h"

namespace pintle::server::kube {

// The stage of a call that some webhook may want to hear of; else null.
std::shared_ptr<HookStage> HookStageOf(Call& call);

// As RunWrite. `planner` passes options.hooks.
void RunHookedWrite(const CallPtr& call, WriteOptions options, Planner planner, Written done);

}  // namespace pintle::server::kube
