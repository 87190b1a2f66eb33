// Frozen stores on the /metrics page: backups, and snapshots between members.
#include <algorithm>
#include <array>
#include <functional>
#include <string>

#include "server/metrics/metrics.h"

namespace pintle::server::metrics {
namespace {

using replica::SnapshotCounts;

constexpr size_t kEdges = 10;

// `way`: "send" or "receive".
void AddTransfers(Page& page, const SnapshotCounts& counts, const std::string& way,
                  const std::string& label) {
  const std::string name = "etcd_network_snapshot_" + way + "_";
  for (const auto& [id, peer] : counts.Read()) {
    const Labels labels = {{label, HexId(id)}};
    page.Counter(name + "success", "Number of successful snapshot transfers between members.",
                 static_cast<double>(peer.successes), labels);
    page.Counter(name + "failures", "Number of failed snapshot transfers between members.",
                 static_cast<double>(peer.failures), labels);
    page.Gauge(name + "inflights_total", "Number of snapshot transfers in progress.",
               peer.under_way, labels);
    page.Histogram(name + "total_duration_seconds",
                   "Duration of successful snapshot transfers in seconds.", *peer.took, labels);
  }
}

// Whoever they came from.
void AddSaves(Page& page, const SnapshotCounts& received) {
  std::array<uint64_t, kEdges + 1> counts{};
  double sum = 0;
  for (const auto& [id, peer] : received.Read()) {
    std::ranges::transform(counts, peer.took->counts(), counts.begin(), std::plus());
    sum += peer.took->sum();
  }
  page.Histogram("etcd_snap_db_save_total_duration_seconds",
                 "Time from the first chunk of a received snapshot to a durable store, in seconds.",
                 base::Edges<kEdges>(0.1, 2), counts, sum);
}

}  // namespace

void AddSnapshots(Page& page, const MetricsSources& sources) {
  const replica::MemberCounters& counters = sources.counters;
  AddTransfers(page, counters.snapshots_sent, "send", "To");
  AddTransfers(page, counters.snapshots_received, "receive", "From");
  AddSaves(page, counters.snapshots_received);
  page.Histogram("etcd_snap_db_fsync_duration_seconds",
                 "Time to sync a received snapshot to disk, in seconds.", counters.snapshot_syncs);
  page.Gauge("etcd_server_snapshot_apply_in_progress_total",
             "Whether a snapshot is being installed (1) or not (0).", counters.installing);
  page.Histogram(
      "etcd_disk_backend_snapshot_duration_seconds",
      "Time that a backup, snapshot or corruption check spent reading the store, in seconds.",
      counters.frozen_for);
  page.Gauge("etcd_mvcc_db_open_read_transactions",
             "Number of backups, snapshots and corruption checks that are reading the store.",
             static_cast<double>(counters.frozen_stores));
}

}  // namespace pintle::server::metrics
