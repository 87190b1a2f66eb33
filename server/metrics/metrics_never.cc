// What etcd counts and cannot happen here, so that a page or an alarm that asks for it finds a true
// 0: parts of bbolt, of the proxy and of the second version of its API. Two series of that version
// have a label, etcd_debugging_store_reads_total and …_writes_total, and would show on use only.
#include <vector>

#include "server/metrics/metrics.h"

namespace pintle::server::metrics {
namespace {

void Never(Page& page, const std::string& name, const std::string& help, size_t buckets,
           double first) {
  std::vector<double> edges;
  double edge = first;
  for (size_t i = 0; i < buckets; ++i, edge *= 2) edges.push_back(edge);
  page.Histogram(name, help, edges, std::vector<uint64_t>(buckets + 1), 0);
}

}  // namespace

void AddWhatNeverHappens(Page& page) {
  for (const char* part : {"rebalance", "spill", "write"}) {
    Never(page, std::string("etcd_debugging_disk_backend_commit_") + part + "_duration_seconds",
          std::string("Always empty, since Pintle does not use bbolt: ") + part + ".", 14, 0.001);
  }
  Never(page, "etcd_debugging_snap_save_marshalling_duration_seconds",
        "Always empty: etcd v2 snapshots are not supported.", 14, 0.001);
  Never(page, "etcd_debugging_snap_save_total_duration_seconds",
        "Always empty: etcd v2 snapshots are not supported.", 14, 0.001);
  Never(page, "etcd_snap_fsync_duration_seconds",
        "Always empty: etcd v2 snapshots are not supported.", 14, 0.001);
  page.Counter("etcd_debugging_store_expires_total", "Always 0: the etcd v2 API is not supported.",
               0);
  page.Counter("etcd_debugging_store_watch_requests_total",
               "Always 0: the etcd v2 API is not supported.", 0);
  page.Gauge("etcd_debugging_store_watchers", "Always 0: the etcd v2 API is not supported.", 0);
  page.Gauge("etcd_debugging_mvcc_pending_events_total",
             "Always 0: watch streams read events from the store, so none are queued.", 0);
  for (const char* name : {"cache_hits_total", "cache_keys_total", "cache_misses_total",
                           "watchers_coalescing_total"}) {
    page.Gauge(std::string("etcd_grpc_proxy_") + name, "Always 0: the gRPC proxy is not supported.",
               0);
  }
  page.Counter("etcd_grpc_proxy_events_coalescing_total",
               "Always 0: the gRPC proxy is not supported.", 0);
}

}  // namespace pintle::server::metrics
