// A member's report of its clients and slow requests, as JSON (docs/formats/peers.md), and the
// cluster's tables that are made of several. Pure functions.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "server/activity/activity.h"

namespace pintle::server::activity {

inline constexpr size_t kReportRows = 20;

// `seconds`: what the counts of the clients cover.
nlohmann::json MemberReport(Activity& activity, double seconds, Clock::time_point now);

// By the member's name. Adds "clients", "otherClients", "bursts", "slowRequests" and "delays" to
// `top`. Throws nlohmann::json::exception if a report is malformed.
using NamedReports = std::vector<std::pair<std::string, const nlohmann::json*>>;
void AddClusterTables(const NamedReports& reports, nlohmann::json& top);

}  // namespace pintle::server::activity
