// The schema of a custom resource as server-side apply and managedFields see it: which fields it
// names, and how its lists and maps are merged. Pure; any thread.
#pragma once

#include <memory>

#include "object/model/kinds/structural/schema.h"
#include "object/model/schema/schema.h"

namespace pintle::model {

std::shared_ptr<const Definition> MakeMergeDefinition(const StructuralSchema& schema);

}  // namespace pintle::model
