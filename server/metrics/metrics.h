// The text behind /metrics: etcd's names, true to their meaning.
//
// Nothing is counted here: each scrape turns facts that others keep (the member's status and
// counters, the face's, the transport's, the watch hub's, the kernel's) into Prometheus text. Any
// thread; costs a few file reads in /proc.
//
// What etcd counts and cannot happen here is a constant 0 (metrics_never.cc). What has another
// meaning here is told so in its help text: the quota counts the size in use, and the files
// alone are pintle_store_disk_bytes. Left out: the series of Go's run time.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "net/grpc/grpc.h"
#include "server/etcd/face_counters.h"
#include "server/metrics/page.h"
#include "server/replica/counters.h"
#include "server/replica/local_member.h"
#include "server/replica/peers/peer_transport.h"
#include "server/replica/space_report.h"

namespace pintle::server::metrics {

inline constexpr size_t kDiskBuckets = 14;

// Durations counted by etcd's disk edges (1 ms, doubled thirteen times; the last count: slower than
// all of them), and their sum.
struct DiskTimes {
  std::array<uint64_t, kDiskBuckets + 1> counts{};
  double sum_seconds = 0;
};

struct LogFacts {
  DiskTimes syncs;
  DiskTimes writes;
  uint64_t bytes_written = 0;
};

struct MetricsSources {
  replica::LocalMember& member;
  const replica::MemberCounters& counters;
  const etcd::FaceCounters& face;
  const net::GrpcRouter& methods;
  std::function<LogFacts()> log;
  std::function<replica::PeerTransport::Stats()> peers;
  std::function<uint64_t()> store_disk_bytes;
  std::function<uint64_t()> unreadable_guard_rejections = [] { return uint64_t{0}; };
  std::function<void(Page&)> add_health = [](Page&) {};
  std::function<replica::SpaceReport()> space = [] { return replica::SpaceReport(); };
  int64_t quota_bytes = 0;
  bool extensive = false;  // --metrics=extensive: how long the calls of each method took
};

// `pintle top` waits for other members by design, which must not raise etcd's alerts on latency.
inline bool IsOwnMethod(std::string_view path) { return path.starts_with("/pintle."); }

// The whole page.
std::string MetricsText(const MetricsSources& sources);

// Its parts.
void AddServer(Page& page, const MetricsSources& sources);
void AddStore(Page& page, const MetricsSources& sources);
void AddDisk(Page& page, const MetricsSources& sources);
void AddSnapshots(Page& page, const MetricsSources& sources);
void AddWatches(Page& page, const MetricsSources& sources);
void AddLeases(Page& page, const MetricsSources& sources);
void AddNetwork(Page& page, const MetricsSources& sources);
void AddCalls(Page& page, const MetricsSources& sources);
void AddFeatures(Page& page);
void AddProcess(Page& page);
void AddWhatNeverHappens(Page& page);

// As etcd writes a member's id.
std::string HexId(uint64_t id);

}  // namespace pintle::server::metrics
