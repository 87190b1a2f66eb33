// NodeRestriction where no object of the kind is written: what a node may remove, and which tokens
// it may ask for. What it may write is a step (steps.h).
//
// 403 with the reason; others than nodes pass, and everybody where the plug-in is off. Pure; any
// thread.
#pragma once

#include <string>

#include "kv/read_view.h"
#include "server/kube/registry/plans.h"

namespace pintle::server::kube {

// Of a deletion, or what a subresource does (eviction, binding). `stored`: to what.
Result<Done> CheckNodeAct(const PlanContext& context, const Json& stored);

// Of a token for that account. `spec`: the TokenRequest's.
Result<Done> CheckNodeToken(const PlanContext& context, const std::string& account,
                            const Json& spec, const kv::ReadView& view);

}  // namespace pintle::server::kube
