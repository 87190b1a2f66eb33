#include "server/process/webui/top.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <nlohmann/json.hpp>

#include "base/monotonic_clock.h"
#include "server/activity/member_report.h"
#include "server/activity/printable.h"
#include "server/health/causes.h"
#include "server/metrics/metrics.h"
#include "server/process/webui/cluster_requests.h"

namespace pintle::server::webui {
namespace {

using nlohmann::json;

// The second also limits how often the tables are made.
constexpr absl::Duration kLongestWait = absl::Seconds(3), kPollInterval = absl::Milliseconds(50);

json Terse(std::optional<double> value) {
  return value ? json(std::round(*value * 1e5) / 1e5) : json();
}

json TalliesJson(const std::vector<activity::Tally>& rows, const KeySizes::Sizes& sizes) {
  const double seconds = std::max(absl::ToDoubleSeconds(sizes.window), 1e-3);
  json all = json::array();
  for (const activity::Tally& row : rows) {
    json estimated = json::array();
    if (row.is_estimate) estimated = {"keys", "versions", "liveBytes", "historyBytes"};
    if (row.is_estimate || sizes.is_window_estimated)
      estimated.insert(estimated.end(), {"writesPerSecond", "bytesPerSecond"});
    all.push_back({{"name", activity::Printable(row.name)},
                   {"keys", row.keys},
                   {"versions", row.versions},
                   {"liveBytes", row.live_bytes},
                   {"historyBytes", row.history_bytes},
                   {"writesPerSecond", Terse(static_cast<double>(row.writes) / seconds)},
                   {"bytesPerSecond", Terse(static_cast<double>(row.written_bytes) / seconds)},
                   {"estimated", estimated}});
  }
  return all;
}

json KeysJson(const KeySizes::Sizes& sizes) {
  return {{"ageSeconds", Terse(absl::ToDoubleSeconds(base::MonotonicNow() - sizes.time))},
          {"keys", sizes.total.keys},
          {"liveBytes", sizes.total.live_bytes},
          {"historyBytes", sizes.total.history_bytes},
          {"writtenKeys", TalliesJson(sizes.written_keys, sizes)},
          {"largestPrefixes", TalliesJson(sizes.prefixes, sizes)},
          {"largestNamespaces", TalliesJson(sizes.namespaces, sizes)},
          {"largestKeys", TalliesJson(sizes.keys, sizes)}};
}

json FiguresOf(const json& report) {
  const RecentTraffic::Window window = WindowOf(report);
  const RequestTotals etcd = Sum(window.etcd), api = Sum(window.api), syncs = Sum(window.wal_syncs);
  const auto requests = static_cast<double>(etcd.count() + api.count());
  return {{"requestsPerSecond", window.seconds > 0 ? Terse(requests / window.seconds) : json()},
          {"p99Seconds", Terse(std::max(etcd.Quantile(0.99), api.Quantile(0.99)))},
          {"walSyncs", syncs.count()},
          {"walSyncP50Seconds", Terse(syncs.Quantile(0.5))},
          {"walSyncP99Seconds", Terse(syncs.Quantile(0.99))},
          {"pendingWalSyncSeconds", report.value("pendingWalSyncSeconds", json(0))},
          {"diskBytes", report.value("diskBytes", json())},
          {"diskCapacityBytes", report.value("diskCapacityBytes", json())}};
}

// So that one member's malformed report does not cost those of the others.
bool IsWellFormed(const json& report) {
  try {
    json scratch;
    activity::AddClusterTables({{"", &report}}, scratch);
    return true;
  } catch (const json::exception&) {
    return false;
  }
}

}  // namespace

void Top::Get(bool with_keys, Done done) {
  deps_.executor.Post([this, with_keys, done = std::move(done)]() mutable {
    if (waiting_.size() >= kMaxWaiting)
      return done(absl::ResourceExhaustedError("too many requests wait for these tables"));
    waiting_.push_back(std::move(done));
    with_keys_ = with_keys_ || with_keys;
    if (with_keys) deps_.key_sizes.Read();
    if (waiting_.size() > 1) return;
    deps_.reports.Refresh();
    deadline_ = base::MonotonicNow() + kLongestWait;
    timer_ = deps_.executor.After(kPollInterval, [this] { Poll(); });
  });
}

void Top::Poll() {
  const bool waits = deps_.reports.is_waiting() || (with_keys_ && deps_.key_sizes.is_counting());
  if (waits && base::MonotonicNow() < deadline_) {
    timer_ = deps_.executor.After(kPollInterval, [this] { Poll(); });
    return;
  }
  const std::string text = Tables().dump(-1, ' ', false, json::error_handler_t::replace);
  with_keys_ = false;
  for (Done& done : std::exchange(waiting_, {})) done(text);
}

json Top::Tables() {
  const replica::MemberStatus status = deps_.member.status();
  std::map<uint64_t, MemberReports::Report> reports = deps_.reports.Read();
  MemberReports::Report& own = reports[status.member_id];
  own = {metrics::HexId(status.member_id), std::make_shared<json>(deps_.own_report())};
  for (const replica::ClusterMember& each : deps_.member.members()) {
    if (each.id == status.member_id && !each.name.empty())
      own.name = activity::Printable(each.name);
  }
  json top = {{"member", own.name}, {"members", json::array()}, {"store", nullptr}};
  activity::NamedReports usable;
  for (auto& [id, report] : reports) {
    if (report.error.empty() && !IsWellFormed(*report.json)) report.error = "its report is invalid";
    json row = report.error.empty() ? FiguresOf(*report.json) : json{{"error", report.error}};
    row.update(
        {{"name", report.name}, {"id", metrics::HexId(id)}, {"leader", id == status.leader_id}});
    top["members"].push_back(std::move(row));
    if (report.error.empty()) usable.emplace_back(report.name, report.json.get());
  }
  std::ranges::sort(top["members"].get_ref<json::array_t&>(), {},
                    [](const json& row) { return row.at("name").get<std::string>(); });
  activity::AddClusterTables(usable, top);
  if (const auto sizes = with_keys_ ? deps_.key_sizes.Read() : nullptr)
    top["store"] = KeysJson(*sizes);
  std::vector<health::Finding> findings = deps_.diagnose();
  std::erase_if(findings, [](const health::Finding& each) {
    return !each.kind.is_about_space() && each.kind.topic != "disk";
  });
  health::AddCauses(top, findings);
  top["findings"] = health::FindingsJson(findings);
  return top;
}

}  // namespace pintle::server::webui
