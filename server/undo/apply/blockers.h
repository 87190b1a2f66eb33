// What keeps a deletion from ending, so that the object cannot be created yet. Blocks.
#pragma once

#include <string>

#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

// Lines about the cluster as it is now, with advice. Empty: the plan waits for no deletion.
std::string DescribeBlockers(const ObjectPlan& plan, LiveApi& api);

}  // namespace pintle::server::undo
