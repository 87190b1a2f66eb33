// Overview: /page/overview, the JSON behind the web UI's view of a member and its cluster. It never
// waits: a value that is not known yet, or no longer current, is left out. It has no stored
// keys, nor their prefixes, which may be whole keys: those need the permission for /page/top.
//
// Owner: Server. Threads: any; samples are taken on the executor, whose thread has stopped before
// this is destroyed. What `sources` refers to outlives this.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "net/http/http.h"
#include "server/activity/activity.h"
#include "server/activity/response_totals.h"
#include "server/health/survey.h"
#include "server/metrics/metrics.h"
#include "server/process/webui/disk_usage.h"
#include "server/process/webui/key_sizes.h"
#include "server/process/webui/member_reports.h"
#include "server/process/webui/other_members.h"
#include "server/process/webui/recent_traffic.h"
#include "server/process/webui/top.h"

namespace pintle::server::webui {

struct OverviewOptions {
  metrics::MetricsSources sources;
  std::function<std::optional<health::MemberFacts>()> own_facts;
  std::string data_dir;
  std::string wal_dir;                       // empty: inside data_dir
  std::shared_ptr<net::TlsPolicy> peer_tls;  // null: the members speak without
  // Where a page of etcd's port finds the workloads; 0: no API port has the web UI.
  uint16_t api_port = 0;
  bool api_secure = false;
  const activity::ResponseTotals* api_responses = nullptr;
  std::shared_ptr<activity::Activity> activity;
  MemberReports::Ask ask_member;
};

class Overview {
 public:
  Overview(OverviewOptions options, net::Executor& executor);

  enum class Port { kEtcd, kApi };
  // To an authorized request for kOverviewPath or kTopPath. `user`: who is signed in; empty: nobody
  // has to be.
  void Respond(std::string_view path, Port port, const std::string& user,
               const std::shared_ptr<net::HttpExchange>& exchange);

  // The diagnosis, with what the other members said after the previous scrape.
  void AddMetrics(metrics::Page& metrics);

  // For the other members (docs/formats/peers.md).
  std::string ReportText();
  Top& top() { return top_; }

  replica::LocalMember& member() const { return options_.sources.member; }

 private:
  health::Survey SurveyOf(const std::map<uint64_t, OtherMembers::Facts>& others) const;
  std::string Json(Port port, const std::string& user);
  nlohmann::json Report();
  void TakeSample();
  double UptimeSeconds() const;

  const OverviewOptions options_;
  net::Executor& executor_;
  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  OtherMembers others_;
  KeySizes key_sizes_;
  DiskUsage disk_;
  RecentTraffic recent_traffic_;
  MemberReports reports_;
  Top top_;
  // The uptimes at which the two periods of the clients' counts began.
  std::atomic<double> previous_period_ = 0;
  double current_period_ = 0;
  std::unique_ptr<net::Executor::Timer> next_sample_;
};

}  // namespace pintle::server::webui
