// The request figures of the whole cluster: this member's RecentTraffic, and what the others report
// of theirs (docs/formats/peers.md). Pure functions. A malformed part of a report is left out.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <vector>

#include "server/process/webui/recent_traffic.h"

namespace pintle::server::webui {

// For a report. `now`: on the clock of the points.
nlohmann::json WindowJson(const RecentTraffic::Window& window);
nlohmann::json PointsJson(const std::vector<RecentTraffic::Point>& points, double now);

// The window of a report; empty if it has none.
RecentTraffic::Window WindowOf(const nlohmann::json& report);
// Adds the other member's requests and watches. Its counts are scaled to the length of `sum`.
void AddWindow(const RecentTraffic::Window& other, RecentTraffic::Window& sum);
// Adds its rates to `points`, whose latencies become the higher of the two. `received`: on their
// clock.
void AddPoints(const nlohmann::json& report, double received,
               std::vector<RecentTraffic::Point>& points);

}  // namespace pintle::server::webui
