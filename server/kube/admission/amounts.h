// Amounts: how much of each resource ("cpu", "pods", "requests.storage"), as containers ask for it
// and as limit ranges and quotas count it. Pure; any thread.
#pragma once

#include <string>

#include "object/model/kinds/resource.h"
#include "object/model/kinds/resource_names.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

Json WriteAmounts(const Amounts& amounts);
// "cpu=1,memory=2Gi".
std::string FormatAmounts(const Amounts& amounts);

// What a pod as a whole has in `list`, "requests" or "limits": its containers together, or as much
// as its init containers need one after the other, if that is more.
Amounts PodAmounts(const Json& spec, const char* list);
// The same with what its runtime takes for itself. With the pod's `status`, it is the most of what
// the containers ask for, have been allocated and really have, which differ during a resize.
Amounts PodAmountsWithOverhead(const Json& spec, const char* list, const Json& status = nullptr);
bool IsResizeInfeasible(const Json& status);

}  // namespace pintle::server::kube
