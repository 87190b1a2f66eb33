// The schema of a custom resource as server-side apply and managedFields see it: which fields it
// names, and how its lists and maps are merged. Pure; any thread.
#pragma once

#include <memory>

#include "server/kube/openapi/schema.h"
#include "server/kube/resources/structural/schema.h"

namespace pintle::server::kube {

std::shared_ptr<const Definition> MakeMergeDefinition(const StructuralSchema& schema);

}  // namespace pintle::server::kube
