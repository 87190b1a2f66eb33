#include "server/process/webui/cluster_requests.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <nlohmann/json.hpp>
#include <span>

#include "net/grpc/grpc_stats.h"
#include "server/activity/response_totals.h"

namespace pintle::server::webui {
namespace {

using nlohmann::json;

// A point's age in milliseconds; then for etcd and for the Kubernetes API, requests and errors per
// 1,000 s and the p99 in microseconds, or 0. Integers are short, and quick to write.
using PointRow = std::array<int64_t, 7>;

json TotalsJson(const std::vector<RequestTotals>& kinds) {
  json all = json::array();
  for (const RequestTotals& kind : kinds) {
    all.push_back({{"name", kind.name},
                   {"counts", kind.counts},
                   {"errors", kind.errors},
                   {"rejected", kind.rejected}});
  }
  return all;
}

std::vector<RequestTotals> ParseTotals(const json& all, std::span<const double> edges) {
  std::vector<RequestTotals> kinds;
  for (const json& each : all) {
    RequestTotals kind{each.at("name"), edges, each.at("counts"), each.at("errors"),
                       each.at("rejected")};
    if (kind.counts.size() == edges.size() + 1) kinds.push_back(std::move(kind));
  }
  return kinds;
}

void AddTotalsScaled(const std::vector<RequestTotals>& kinds, double scale,
                     std::vector<RequestTotals>& sums) {
  const auto scaled = [scale](uint64_t count) {
    return static_cast<uint64_t>(std::llround(static_cast<double>(count) * scale));
  };
  for (const RequestTotals& kind : kinds) {
    auto sum = std::ranges::find(sums, kind.name, &RequestTotals::name);
    if (sum == sums.end()) sum = sums.insert(sum, {.name = kind.name, .edges = kind.edges});
    sum->counts.resize(kind.counts.size());
    for (size_t i = 0; i < kind.counts.size(); ++i) sum->counts[i] += scaled(kind.counts[i]);
    sum->errors += scaled(kind.errors);
    sum->rejected += scaled(kind.rejected);
  }
}

void AddTraffic(std::span<const int64_t> row, RecentTraffic::Traffic& sum) {
  sum.per_second += static_cast<double>(row[0]) / 1e3;
  sum.errors_per_second += static_cast<double>(row[1]) / 1e3;
  if (row[2] > 0)
    sum.p99_seconds = std::max(sum.p99_seconds.value_or(0), static_cast<double>(row[2]) / 1e6);
}

}  // namespace

json WindowJson(const RecentTraffic::Window& window) {
  return {{"seconds", window.seconds},     {"etcd", TotalsJson(window.etcd)},
          {"api", TotalsJson(window.api)}, {"walSyncs", TotalsJson(window.wal_syncs)},
          {"watches", window.watches},     {"slowWatches", window.slow_watches}};
}

json PointsJson(const std::vector<RecentTraffic::Point>& points, double now) {
  json rows = json::array();
  for (const RecentTraffic::Point& point : points) {
    json& row = rows.emplace_back(json::array({std::llround((now - point.seconds) * 1e3)}));
    for (const RecentTraffic::Traffic& traffic : {point.etcd, point.api}) {
      row.push_back(std::llround(traffic.per_second * 1e3));
      row.push_back(std::llround(traffic.errors_per_second * 1e3));
      row.push_back(std::llround(traffic.p99_seconds.value_or(0) * 1e6));
    }
  }
  return rows;
}

RecentTraffic::Window WindowOf(const json& report) {
  try {
    const json& window = report.at("window");
    return {.seconds = window.at("seconds"),
            .etcd = ParseTotals(window.at("etcd"), net::GrpcMethodStats::kEdges),
            .api = ParseTotals(window.at("api"), activity::ResponseTotals::kEdges),
            .wal_syncs = ParseTotals(window.at("walSyncs"), RecentTraffic::kWalSyncEdges),
            .watches = window.at("watches"),
            .slow_watches = window.at("slowWatches")};
  } catch (const json::exception&) {
    return {};
  }
}

void AddWindow(const RecentTraffic::Window& other, RecentTraffic::Window& sum) {
  sum.watches += other.watches;
  sum.slow_watches += other.slow_watches;
  if (other.seconds < 1) return;
  if (sum.seconds <= 0) sum.seconds = other.seconds;
  AddTotalsScaled(other.etcd, sum.seconds / other.seconds, sum.etcd);
  AddTotalsScaled(other.api, sum.seconds / other.seconds, sum.api);
}

void AddPoints(const json& report, double received, std::vector<RecentTraffic::Point>& points) {
  // The members sample at different moments, and a report is a few seconds old.
  constexpr double kHalfInterval = 1, kPointLasts = 6;
  std::vector<PointRow> rows;
  try {
    report.at("points").get_to(rows);
  } catch (const json::exception&) {
    return;
  }
  const auto time_of = [received](const PointRow& row) {
    return received - static_cast<double>(row[0]) / 1e3;
  };
  auto next = rows.begin();
  for (RecentTraffic::Point& point : points) {
    while (next != rows.end() && time_of(*next) <= point.seconds + kHalfInterval) ++next;
    if (next == rows.begin() || point.seconds - time_of(next[-1]) > kPointLasts) continue;
    AddTraffic(std::span(next[-1]).subspan(1, 3), point.etcd);
    AddTraffic(std::span(next[-1]).subspan(4, 3), point.api);
  }
}

}  // namespace pintle::server::webui
