// The causes behind findings, from the tables of `pintle top` (page/top.h). They name users, keys
// and webhooks, so only an administrator gets them. Pure functions.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <vector>

#include "server/health/finding.h"

namespace pintle::server::health {

// Says in each finding about space what fills it, and appends the findings about latency. It stops
// at a malformed table.
void AddCauses(const nlohmann::json& top, std::vector<Finding>& findings);

// For a store that is full or nearly so. `how` begins the sentence: "Delete keys and compact".
void AdviseCompaction(const char* how, Finding& finding);

nlohmann::json FindingsJson(const std::vector<Finding>& findings);

}  // namespace pintle::server::health
