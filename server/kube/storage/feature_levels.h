// What waits until every member knows it (server/replica/feature_level.h): an older member would
// not serve such a kind, and would refuse to update an object with such a field. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "object/model/kinds/resource.h"
#include "object/model/schema/schema.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

// The highest `level` in the schema.
inline constexpr uint32_t kSchemaFeatureLevel = 5;

bool IsServedAtLevel(const Resource& built_in, uint32_t level);

// Removes the fields above `level`, as an older member does, except those that `old` or its
// controller already uses. `old` may be null. Returns a warning for each.
std::vector<std::string> DropFieldsAboveLevel(const Definition& definition, uint32_t level,
                                              Json& object, const Json* old);

}  // namespace pintle::server::kube
