// From a CustomResourceDefinition to rows of the table: one for each version that is served.
// Pure; any thread.
#pragma once

#include <vector>

#include "object/model/kinds/resource.h"

namespace pintle::model {

// `definition`: as stored under `key` at `revision`, its names accepted. Costs some milliseconds
// for the largest.
std::vector<Resource> MakeCustomRows(const Json& definition, std::string key,
                                     int64_t create_revision, int64_t revision);

}  // namespace pintle::model
