// The FlowSchemas and PriorityLevelConfigurations that kube-apiserver creates: their specs, by
// name.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "object/model/document/json.h"

namespace pintle::model {

using FlowSpecs = std::map<std::string, Json, std::less<>>;

const FlowSpecs& DefaultFlowSchemas();
const FlowSpecs& DefaultPriorityLevels();

// Of both kinds. Their specs cannot be changed, apart from the exempt level's shares.
inline bool IsMandatoryFlowObject(std::string_view name) {
  return name == "exempt" || name == "catch-all";
}

}  // namespace pintle::model
