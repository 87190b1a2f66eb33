// RecentTraffic: the last ten minutes of a member's requests and size. It is recorded whether or
// not a browser is open, because the minutes that matter are those before the web UI was opened.
//
// Owner: Overview. Threads: any. Reads no clock. Limits: kMaxPoints, kWindowSamples.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "base/counters.h"
#include "base/mutex.h"
#include "server/metrics/metrics.h"
#include "server/process/webui/request_totals.h"

namespace pintle::server::webui {

class RecentTraffic {
 public:
  static constexpr absl::Duration kInterval = absl::Seconds(2);
  static constexpr size_t kMaxPoints = 300;
  static constexpr size_t kWindowSamples = 6;  // five intervals
  static constexpr auto kWalSyncEdges = base::Edges<metrics::kDiskBuckets>(0.001, 2);

  // Counters since the member started, and gauges.
  struct Sample {
    double seconds = 0;  // monotonic, and later than the previous sample's
    std::vector<RequestTotals> etcd{};
    std::vector<RequestTotals> api{};
    std::vector<RequestTotals> wal_syncs{};
    int64_t store_bytes = 0;
    std::optional<uint64_t> disk_bytes{};
    uint64_t watches = 0, lagging_watches = 0;
    uint64_t leader_id = 0;  // 0: none known
    uint64_t term = 0;
  };

  struct Traffic {
    double per_second = 0;
    double errors_per_second = 0;
    std::optional<double> p99_seconds{};
  };
  // The interval that ends at `seconds`.
  struct Point {
    double seconds = 0;
    Traffic etcd, api, wal_syncs;
    int64_t store_bytes = 0;
    std::optional<uint64_t> disk_bytes{};
    uint64_t elected = 0;  // the member that became leader in it; 0: there was no election
  };

  // The last few intervals together.
  struct Window {
    double seconds = 0;  // its length
    std::vector<RequestTotals> etcd{};
    std::vector<RequestTotals> api{};
    std::vector<RequestTotals> wal_syncs{};
    uint64_t watches = 0;
    uint64_t slow_watches = 0;  // lagging throughout: a new watch also lags for a moment
  };

  void Add(Sample sample);

  std::vector<Point> points() const;  // oldest first
  Window window() const;

 private:
  mutable base::Mutex mutex_;
  std::deque<Sample> samples_ ABSL_GUARDED_BY(mutex_);
  std::deque<Point> points_ ABSL_GUARDED_BY(mutex_);
  uint64_t leader_term_ ABSL_GUARDED_BY(mutex_) = 0;  // of the last sample with a leader
};

}  // namespace pintle::server::webui
