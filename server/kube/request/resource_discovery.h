// The resources of one group version in the aggregated form of discovery. Pure; any thread.
//
// The input may be another server's. Only known fields of the right type are copied, because one
// malformed entry would make clients reject the document of all groups.
#pragma once

#include <optional>
#include <string_view>

#include "object/model/document/json.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

// From an APIResourceList; nullopt if it is none, or contradicts itself. A kind without a version
// gets `group` and `version`.
std::optional<Json> ResourcesOfPlainList(const Json& list, std::string_view group = "",
                                         std::string_view version = "");
// From an APIGroupDiscoveryList; nullopt if it is none.
std::optional<Json> ResourcesOfAggregatedList(const Json& list, std::string_view group,
                                              std::string_view version);

}  // namespace pintle::server::kube
