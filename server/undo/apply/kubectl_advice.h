// The kubectl commands that undo advises. Each begins a line of its own, and is quoted for a shell.
#pragma once

#include <string>
#include <vector>

#include "server/undo/apply/live_api.h"

namespace pintle::server::undo {

std::string AdvisedKubectl(const LiveApi& api, std::vector<std::string> arguments);
std::string AdvisedPatch(const LiveApi& api, const ObjectReference& object,
                         const nlohmann::json& patch, const std::string& type = "merge");

}  // namespace pintle::server::undo
