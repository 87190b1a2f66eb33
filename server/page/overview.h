// Overview: /page/overview, the JSON behind the web UI's view of a member and its cluster. It never
// waits: a value that is not known yet, or no longer current, is left out.
//
// Owner: Server. Threads: any; samples are taken on the executor, whose thread has stopped before
// this is destroyed. What `sources` refers to outlives this.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "server/admin/metrics.h"
#include "server/health/survey.h"
#include "server/kube/metrics/response_totals.h"
#include "server/page/disk_usage.h"
#include "server/page/history.h"
#include "server/page/key_sizes.h"
#include "server/page/other_members.h"

namespace pintle::server::page {

struct OverviewOptions {
  admin::MetricsSources sources;
  std::function<std::optional<health::MemberFacts>()> own_facts;
  std::string data_dir;
  std::string wal_dir;                       // empty: inside data_dir
  std::shared_ptr<net::TlsPolicy> peer_tls;  // null: the members speak without
  // Where a page of etcd's port finds the workloads; 0: there is no such API.
  uint16_t api_port = 0;
  bool api_secure = false;
  const kube::ResponseTotals* api_responses = nullptr;
};

class Overview {
 public:
  Overview(OverviewOptions options, net::Executor& executor);

  // For a page of that port. `user`: who is signed in; empty: nobody has to be.
  enum class Port { kEtcd, kApi };
  std::string Json(Port port, const std::string& user = {});

  // The diagnosis, with what the other members said after the previous scrape.
  void AddMetrics(admin::Page& metrics);

  replica::LocalMember& member() const { return options_.sources.member; }

 private:
  health::Survey SurveyOf(const std::map<uint64_t, OtherMembers::Facts>& others) const;
  void TakeSample();
  double UptimeSeconds() const;

  const OverviewOptions options_;
  net::Executor& executor_;
  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  OtherMembers others_;
  KeySizes key_sizes_;
  DiskUsage disk_;
  History history_;
  std::unique_ptr<net::Executor::Timer> next_sample_;
};

}  // namespace pintle::server::page
