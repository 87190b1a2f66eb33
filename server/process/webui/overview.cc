#include "server/process/webui/overview.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "base/monotonic_clock.h"
#include "kv/mvcc/alarm_set.h"
#include "server/activity/member_report.h"
#include "server/etcd/version.h"
#include "server/health/archive_findings.h"
#include "server/health/causes.h"
#include "server/health/diagnosis.h"
#include "server/metrics/build_info.h"
#include "server/process/webui/cluster_requests.h"
#include "server/process/webui/page_answers.h"

namespace pintle::server::webui {
namespace {

using Facts = nlohmann::ordered_json;
using Members = std::map<uint64_t, OtherMembers::Facts>;

constexpr double kClientPeriodSeconds = 15;

// The codes that etcd's alerts on failed requests count.
constexpr std::array kServerErrors = {
    absl::StatusCode::kUnknown,           absl::StatusCode::kFailedPrecondition,
    absl::StatusCode::kResourceExhausted, absl::StatusCode::kInternal,
    absl::StatusCode::kUnavailable,       absl::StatusCode::kDataLoss,
    absl::StatusCode::kDeadlineExceeded};

std::vector<RequestTotals> EtcdTotals(const net::GrpcRouter& methods) {
  std::vector<RequestTotals> kinds;
  for (const auto& [path, entry] : methods.unary()) {
    const net::GrpcMethodStats::Numbers numbers = entry.stats->Read();
    if (numbers.started == 0 || metrics::IsOwnMethod(path)) continue;
    RequestTotals totals{.name = path.substr(path.rfind('/') + 1),
                         .edges = net::GrpcMethodStats::kEdges};
    for (size_t i = 0; i < numbers.took_ok.size(); ++i) {
      totals.counts.push_back(numbers.took_ok[i] + numbers.took_failed[i]);
    }
    for (size_t code = 1; code < numbers.handled.size(); ++code) {
      const bool error = std::ranges::count(kServerErrors, static_cast<absl::StatusCode>(code)) > 0;
      (error ? totals.errors : totals.rejected) += numbers.handled[code];
    }
    kinds.push_back(std::move(totals));
  }
  return kinds;
}

// Keeps the JSON short.
double Rounded(double value) { return std::round(value * 1e5) / 1e5; }

Facts RoundedOrNull(const std::optional<double>& value) {
  return value ? Facts(Rounded(*value)) : Facts();
}

Facts MembersOf(const replica::LocalMember& member, const Members& others) {
  const replica::MemberStatus own = member.status();
  Facts all = Facts::array();
  for (const replica::ClusterMember& each : member.members()) {
    Facts& facts = all.emplace_back(Facts{{"id", metrics::HexId(each.id)},
                                          {"name", each.name},
                                          {"urls", each.client_urls},
                                          {"learner", each.is_learner},
                                          {"joining", each.promotes_itself}});
    if (each.id == own.member_id) {
      const bool ahead = own.committed_index > own.applied_index;
      facts["answers"] = true;
      facts["behind"] = ahead ? own.committed_index - own.applied_index : 0;
      facts["dbSize"] = own.db_size_bytes;
      facts["version"] = etcd::ReportedVersion();
      facts["release"] = metrics::Release();
      facts["commit"] = metrics::Commit();
    } else if (const auto known = others.find(each.id); known != others.end()) {
      facts["answers"] = known->second.answers;
      if (const auto& status = known->second.status) {
        facts["behind"] = known->second.behind;
        facts["dbSize"] = status->used_bytes;
        facts["version"] = status->version;
        if (!status->release.empty()) {
          facts["release"] = status->release;
          facts["commit"] = status->commit;
        }
      }
    }
  }
  return all;
}

Facts RequestsOf(const std::vector<RequestTotals>& kinds) {
  Facts all = Facts::array();
  for (const RequestTotals& kind : kinds) {
    all.push_back({{"name", kind.name},
                   {"count", kind.count()},
                   {"errors", kind.errors},
                   {"rejected", kind.rejected},
                   {"p50", RoundedOrNull(kind.Quantile(0.5))},
                   {"p99", RoundedOrNull(kind.Quantile(0.99))},
                   {"range", {Rounded(kind.edges.front()), Rounded(kind.edges.back())}}});
  }
  return all;
}

// One array for each series.
Facts SeriesOf(const std::vector<RecentTraffic::Point>& points) {
  const auto series = [&points](auto value_of) {
    Facts values = Facts::array();
    for (const RecentTraffic::Point& point : points) values.push_back(value_of(point));
    return values;
  };
  using Point = RecentTraffic::Point;
  const auto traffic = [&series](RecentTraffic::Traffic Point::*of) -> Facts {
    return {{"rate", series([of](const Point& p) { return Rounded((p.*of).per_second); })},
            {"errors", series([of](const Point& p) { return Rounded((p.*of).errors_per_second); })},
            {"p99", series([of](const Point& p) { return RoundedOrNull((p.*of).p99_seconds); })}};
  };
  return {
      {"seconds", series([](const Point& p) { return Rounded(p.seconds); })},
      {"etcd", traffic(&Point::etcd)},
      {"api", traffic(&Point::api)},
      {"syncP99", series([](const Point& p) { return RoundedOrNull(p.wal_syncs.p99_seconds); })},
      {"storeBytes", series([](const Point& p) { return p.store_bytes; })},
      {"diskBytes",
       series([](const Point& p) { return p.disk_bytes ? Facts(*p.disk_bytes) : Facts(); })}};
}

Facts ElectionsOf(const std::vector<RecentTraffic::Point>& points) {
  Facts all = Facts::array();
  for (const RecentTraffic::Point& point : points) {
    if (point.elected == 0) continue;
    all.push_back({{"seconds", Rounded(point.seconds)}, {"leader", metrics::HexId(point.elected)}});
  }
  return all;
}

Facts StoreOf(const metrics::MetricsSources& sources, const std::optional<DiskUsage::Space>& disk) {
  Facts store = {{"bytes", sources.member.status().db_size_bytes},
                 {"quota", sources.quota_bytes},
                 {"revision", sources.member.view()->revision()},
                 {"usable", sources.member.store_usable()}};
  if (disk) {
    store["diskBytes"] = disk->used_bytes;
    store["diskFree"] = disk->free_bytes;
    store["diskCapacity"] = disk->capacity_bytes;
  }
  return store;
}

Facts AlarmsOf(const kv::ReadView& view) {
  Facts alarms = Facts::array();
  for (const kv::Alarm& alarm : view.Alarms()) {
    alarms.push_back(
        {{"member", metrics::HexId(alarm.member_id)}, {"type", kv::NameOf(alarm.type)}});
  }
  return alarms;
}

std::vector<RequestTotals> ApiTotals(const activity::ResponseTotals* responses) {
  using enum activity::ResponseTotals::Kind;
  static const activity::ResponseTotals& none = *new activity::ResponseTotals;
  std::vector<RequestTotals> kinds;
  for (const auto& [name, kind] :
       {std::pair("read", kRead), {"write", kWrite}, {"stream", kStream}}) {
    activity::ResponseTotals::Totals totals = (responses == nullptr ? none : *responses).Read(kind);
    kinds.push_back({name, activity::ResponseTotals::kEdges, std::move(totals.counts),
                     totals.errors, totals.rejected});
  }
  return kinds;
}

// Totals since the start. The web UI does not read them, but scripts may.
void AddTotals(const metrics::MetricsSources& sources, const std::vector<RequestTotals>& api,
               Facts& facts) {
  const auto histogram = [](const auto& edges, const auto& counts) {
    return Facts{{"edges", std::vector(edges.begin(), edges.end())}, {"counts", counts}};
  };
  Facts& calls = facts["calls"] = Facts::array();
  for (const RequestTotals& method : EtcdTotals(sources.methods)) {
    if (method.count() == 0) continue;
    Facts& call = calls.emplace_back(histogram(method.edges, method.counts));
    call["name"] = method.name;
    call["failed"] = method.errors + method.rejected;
  }
  const RequestTotals requests = Sum(api);
  facts["api"] = histogram(requests.edges, requests.counts);
  facts["syncs"] = histogram(RecentTraffic::kWalSyncEdges, sources.log().syncs.counts);
}

}  // namespace

Overview::Overview(OverviewOptions options, net::Executor& executor)
    : options_(std::move(options)),
      executor_(executor),
      others_(options_.sources.member, options_.peer_tls, executor),
      key_sizes_(options_.sources.member, [this] { return options_.sources.space().key_roots; }),
      disk_(options_.sources.member, {options_.data_dir, options_.wal_dir}),
      reports_(options_.sources.member, options_.ask_member),
      top_({.member = options_.sources.member,
            .executor = executor,
            .reports = reports_,
            .key_sizes = key_sizes_,
            .own_report = [this] { return Report(); },
            .diagnose =
                [this] { return health::Diagnose(SurveyOf(others_.Read(absl::Seconds(10)))); }}) {
  executor_.Post([this] { TakeSample(); });
}

double Overview::UptimeSeconds() const {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - begun_).count();
}

health::Survey Overview::SurveyOf(const Members& others) const {
  const replica::MemberStatus own = member().status();
  health::Survey survey{.cluster_id = own.cluster_id, .list = {.members = member().members()}};
  for (const replica::ClusterMember& each : survey.list.members) {
    health::MemberReport report{.member = each, .responds = true, .applied = own.applied_index};
    if (each.id == own.member_id) {
      survey.observer = report.label();
      report.facts = options_.own_facts();
    } else if (const auto known = others.find(each.id); known != others.end()) {
      report.responds = known->second.answers;
      report.applied = own.committed_index - std::min(own.committed_index, known->second.behind);
      report.facts = known->second.status;
      report.error = "unexpected response";
    } else {
      report.is_awaited = true;
    }
    survey.members.push_back(std::move(report));
  }
  std::ranges::sort(survey.members, {}, &health::MemberReport::label);
  return survey;
}

void Overview::AddMetrics(metrics::Page& metrics) {
  const health::Survey survey = SurveyOf(others_.Read(absl::Minutes(10)));
  const std::vector<health::Finding> findings = health::Diagnose(survey);
  for (const char* topic : health::kTopics) {
    for (const bool is_problem : {true, false}) {
      const auto count = std::ranges::count_if(findings, [&](const health::Finding& each) {
        return each.kind.topic == topic && each.is_problem() == is_problem;
      });
      metrics.Gauge("pintle_health_findings",
                    "Number of findings that `pintle status` reports, as this member sees them.",
                    static_cast<double>(count),
                    {{"severity", is_problem ? "problem" : "warning"}, {"topic", topic}});
    }
  }
}

nlohmann::json Overview::Report() {
  const double seconds = std::max(UptimeSeconds() - previous_period_, 1.0);
  nlohmann::json report =
      activity::MemberReport(*options_.activity, seconds, activity::Clock::now());
  report["window"] = WindowJson(recent_traffic_.window());
  const std::optional<health::MemberFacts> facts = options_.own_facts();
  if (facts && facts->details && facts->details->progress)
    report["pendingWalSyncSeconds"] = absl::ToDoubleSeconds(facts->details->progress->sync_wait);
  if (const std::optional<DiskUsage::Space> disk = disk_.Read())
    report.update({{"diskBytes", disk->used_bytes}, {"diskCapacityBytes", disk->capacity_bytes}});
  return report;
}

std::string Overview::ReportText() {
  nlohmann::json report = Report();
  report["points"] = PointsJson(recent_traffic_.points(), UptimeSeconds());
  return report.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

void Overview::TakeSample() {
  if (const double now = UptimeSeconds(); now - current_period_ >= kClientPeriodSeconds) {
    options_.activity->clients().Rotate(activity::Clock::now());
    previous_period_ = std::exchange(current_period_, now);
  }
  key_sizes_.NoteRevision();
  const metrics::MetricsSources& sources = options_.sources;
  const auto syncs = sources.log().syncs.counts;
  const std::optional<DiskUsage::Space> disk = disk_.Read();
  const replica::MemberStatus status = sources.member.status();
  const auto watches = sources.member.hub().stats();
  recent_traffic_.Add({.seconds = UptimeSeconds(),
                       .etcd = EtcdTotals(sources.methods),
                       .api = ApiTotals(options_.api_responses),
                       .wal_syncs = {{.edges = RecentTraffic::kWalSyncEdges,
                                      .counts = {syncs.begin(), syncs.end()}}},
                       .store_bytes = status.db_size_bytes,
                       .disk_bytes = disk ? std::optional(disk->used_bytes) : std::nullopt,
                       .watches = static_cast<uint64_t>(watches.watches),
                       .lagging_watches = static_cast<uint64_t>(watches.behind),
                       .leader_id = status.leader_id,
                       .term = status.raft_term});
  next_sample_ = executor_.After(RecentTraffic::kInterval, [this] { TakeSample(); });
}

void Overview::Respond(std::string_view path, Port port, const std::string& user,
                       const std::shared_ptr<net::HttpExchange>& exchange) {
  if (RejectWithoutCopy(member(), *exchange)) return;
  if (path != kTopPath) return exchange->Respond(200, PageHeaders("json"), Json(port, user));
  if (!member().Serves(replica::Access::kKeys))
    return AnswerText(*exchange, 503, "This member is catching up with the cluster.\n");
  top_.Get(/*with_keys=*/true, [exchange = exchange](absl::StatusOr<std::string> json) mutable {
    net::Executor& executor = exchange->executor();
    executor.Post([exchange = std::move(exchange), json = std::move(json)]() mutable {
      if (!json.ok()) return AnswerText(*exchange, 429, std::string(json.status().message()));
      exchange->Respond(200, PageHeaders("json"), *std::move(json));
    });
  });
}

std::string Overview::Json(Port port, const std::string& user) {
  const metrics::MetricsSources& sources = options_.sources;
  const replica::MemberStatus status = sources.member.status();
  RecentTraffic::Window window = recent_traffic_.window();
  window.watches = static_cast<uint64_t>(sources.member.hub().stats().watches);
  std::vector<RecentTraffic::Point> points = recent_traffic_.points();
  std::vector<std::string> missing;
  reports_.Refresh();
  for (const auto& [id, report] : reports_.Read()) {
    report.error.empty() ? AddWindow(WindowOf(*report.json), window)
                         : missing.push_back(report.name);
    const double age = absl::ToDoubleSeconds(base::MonotonicNow() - report.time);
    if (report.json != nullptr) AddPoints(*report.json, UptimeSeconds() - age, points);
  }
  // Older facts are from before the last browser left.
  const Members others = others_.Read(absl::Seconds(10));
  const health::Survey survey = SurveyOf(others);
  Facts facts = {{"seconds", UptimeSeconds()},
                 {"member", metrics::HexId(status.member_id)},
                 {"cluster", metrics::HexId(status.cluster_id)},
                 {"leader", status.leader_id == 0 ? "" : metrics::HexId(status.leader_id)},
                 {"behind", sources.member.store_usable() &&
                                !sources.member.Serves(replica::Access::kObjects)},
                 {"leaderChanges", status.leader_changes},
                 {"members", MembersOf(sources.member, others)},
                 {"findings", health::FindingsJson(health::Diagnose(survey))},
                 {"archive", health::ArchiveSummary(survey)},
                 {"requests",
                  {{"seconds", window.seconds},
                   {"missing", missing},
                   {"etcd", RequestsOf(window.etcd)},
                   {"api", RequestsOf(window.api)}}},
                 {"history", SeriesOf(points)},
                 {"elections", ElectionsOf(points)},
                 {"store", StoreOf(sources, disk_.Read())},
                 {"alarms", AlarmsOf(*sources.member.view())},
                 {"watches", {{"open", window.watches}, {"slow", window.slow_watches}}},
                 {"servesApi", port == Port::kApi}};
  AddTotals(sources, ApiTotals(options_.api_responses), facts);
  if (!user.empty()) facts["user"] = user;
  if (port == Port::kEtcd && options_.api_port != 0) {
    facts["apiPort"] = options_.api_port;
    facts["apiSecure"] = options_.api_secure;
  }
  return facts.dump(-1, ' ', false, Facts::error_handler_t::replace);
}

}  // namespace pintle::server::webui
