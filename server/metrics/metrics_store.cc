// Store, disk, watches and leases on the /metrics page.
#include <algorithm>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "kv/types.h"
#include "server/metrics/metrics.h"
#include "server/replica/clock.h"

namespace pintle::server::metrics {
namespace {

// All live keys.
double KeyCount(const kv::ReadView& view) {
  const std::string all(1, '\0');
  const auto counted = view.Range({.range = {all, all}, .count_only = true});
  return counted.ok() ? static_cast<double>(counted->count) : 0;
}

double Number(const base::Counter& counter) { return static_cast<double>(counter.Get()); }

void AddApplies(Page& page, const replica::ApplyTimes& applies) {
  for (size_t kind = 0; kind < replica::ApplyTimes::kKinds; ++kind) {
    for (const bool success : {true, false}) {
      page.Histogram("etcd_server_apply_duration_seconds",
                     "Latency of applying a request in seconds, excluding disk writes.",
                     applies.At(kind, success),
                     {{"version", "v3"},
                      {"op", std::string(replica::ApplyTimes::NameOf(kind))},
                      {"success", success ? "true" : "false"}});
    }
  }
}

// The member's clock is the monotonic one.
double UnixSecondsOf(int64_t clock_ns) {
  if (clock_ns == 0) return 0;
  const absl::Duration ago =
      replica::SteadyClock().Now() - absl::UnixEpoch() - absl::Nanoseconds(clock_ns);
  return absl::ToDoubleSeconds(absl::Now() - ago - absl::UnixEpoch());
}

void AddCompaction(Page& page, const replica::MemberCounters& counters) {
  page.Gauge("etcd_debugging_mvcc_db_compaction_last",
             "Unix time at which the last compaction finished; 0: none since startup.",
             UnixSecondsOf(counters.compaction_ended_ns));
  page.Counter("etcd_debugging_mvcc_db_compaction_keys_total",
               "Number of records deleted by compaction on this member.",
               Number(counters.compacted_records));
  page.Histogram("etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds",
                 "Time that index compaction blocked apply, in milliseconds.",
                 counters.index_compactions_ms);
  page.Histogram("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
                 "Time that one batch of compaction deletes blocked apply, in milliseconds.",
                 counters.compaction_slices_ms);
  page.Histogram("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
                 "Total time to delete the records of a compaction, in milliseconds.",
                 counters.compactions_ms);
}

void AddDamage(Page& page, const replica::MemberCounters& counters) {
  const replica::DamageReport damage = counters.damage.Get();
  page.Gauge("pintle_store_damaged",
             "1 while this member's store has unreadable records or wrong content.",
             damage.damaged() ? 1 : 0);
  page.Gauge("pintle_store_unreadable_records",
             "Number of live records that this member cannot read.",
             static_cast<double>(damage.unreadable_records));
  page.Gauge("pintle_store_apply_waits_for_repair",
             "1 while this member applies no writes, because one needs an unreadable record.",
             counters.apply_waits_for_repair ? 1 : 0);
  page.Counter("pintle_store_repaired_records_total",
               "Number of unreadable records that were replaced by a copy.",
               Number(counters.repaired_records));
  page.Counter("pintle_store_repair_received_bytes_total",
               "Bytes received from peers to repair records.",
               Number(counters.repair_bytes_received));
  page.Gauge(
      "pintle_store_last_scrub_timestamp_seconds",
      "Unix time at which this member last finished reading its store; 0: not since startup.",
      UnixSecondsOf(counters.scrubbed_ns));
}

void AddSpace(Page& page, const replica::SpaceReport& report) {
  if (!report.fastest_growing.empty()) {
    page.Gauge("pintle_store_fastest_growing_kind",
               "From 70% of the quota on, the Kubernetes kind that has grown most, as a label.", 1,
               {{"kind", report.fastest_growing}});
  }
  for (const std::string& kind : report.blocked) {
    page.Gauge("pintle_store_blocked_kind",
               "A Kubernetes kind that may not grow until the store has space again, as a label.",
               1, {{"kind", kind}});
  }
  for (const auto& [prefix, bytes] : report.budgets) {
    page.Gauge("pintle_prefix_used_bytes", "Bytes under a prefix with a budget, with history.",
               static_cast<double>(bytes.first), {{"prefix", prefix}});
    page.Gauge("pintle_prefix_budget_bytes", "The budget of a prefix.",
               static_cast<double>(bytes.second), {{"prefix", prefix}});
  }
}

}  // namespace

void AddStore(Page& page, const MetricsSources& sources) {
  AddSpace(page, sources.space());
  const replica::MemberCounters& counters = sources.counters;
  const replica::MemberStatus status = sources.member.status();
  const auto view = sources.member.view();
  const auto in_use = static_cast<double>(status.db_size_bytes);
  const double size = std::max(in_use, static_cast<double>(sources.store_disk_bytes()));
  page.Gauge("etcd_mvcc_db_total_size_in_bytes",
             "Size of the store's files, or the size in use if that is larger.", size);
  page.Gauge("etcd_mvcc_db_total_size_in_use_in_bytes",
             "Uncompressed size of all readable revisions, which the quota counts.", in_use);
  page.Gauge("etcd_debugging_mvcc_db_total_size_in_bytes",
             "Deprecated name of etcd_mvcc_db_total_size_in_bytes.", size);
  page.Gauge("etcd_debugging_mvcc_keys_total", "Number of keys in the store.", KeyCount(*view));
  page.Gauge("etcd_debugging_mvcc_current_revision", "Current revision of the store.",
             static_cast<double>(view->revision()));
  page.Gauge("etcd_debugging_mvcc_compact_revision", "Revision of the last compaction.",
             static_cast<double>(view->compact_revision()));
  page.Gauge("etcd_debugging_auth_revision", "Current revision of the auth store.",
             static_cast<double>(view->auth().revision()));
  uint64_t ranges = counters.ranges.Get() + sources.face.other_ranges.Get();
  for (const auto* times : {&sources.face.ranges, &sources.face.failed_ranges}) {
    for (const uint64_t count : times->counts()) ranges += count;
  }
  for (const std::string prefix : {"etcd_mvcc_", "etcd_debugging_mvcc_"}) {  // newer, older name
    page.Counter(prefix + "range_total",
                 "Number of ranges read by this member, comparisons and previous values included.",
                 static_cast<double>(ranges));
    page.Counter(prefix + "put_total", "Number of puts applied by this member.",
                 Number(counters.puts));
    page.Counter(
        prefix + "delete_total",
        "Number of deletes applied by this member; each key of a revoked lease counts as one.",
        Number(counters.deletes));
    page.Counter(prefix + "txn_total",
                 "Number of requests with several store operations on this member.",
                 Number(counters.txns) + Number(sources.face.read_txns));
  }
  page.Gauge("etcd_debugging_mvcc_total_put_size_in_bytes",
             "Total size in bytes of the keys and values put on this member.",
             Number(counters.put_bytes));
  AddCompaction(page, counters);
  page.Histogram("etcd_mvcc_hash_duration_seconds", "Latency of Hash requests in seconds.",
                 counters.content_hashes);
  page.Histogram("etcd_mvcc_hash_rev_duration_seconds", "Latency of HashKV requests in seconds.",
                 counters.key_hashes);
  AddApplies(page, counters.applies);
  page.Histogram("etcd_server_range_duration_seconds", "Latency of range requests in seconds.",
                 sources.face.ranges, {{"success", "true"}});
  page.Histogram("etcd_server_range_duration_seconds", "Latency of range requests in seconds.",
                 sources.face.failed_ranges, {{"success", "false"}});
}

void AddDisk(Page& page, const MetricsSources& sources) {
  AddDamage(page, sources.counters);
  page.Gauge("pintle_store_disk_bytes", "Size of the store's files on disk in bytes.",
             static_cast<double>(sources.store_disk_bytes()));
  page.Gauge(
      "pintle_content_check_last_compared_timestamp_seconds",
      "Unix time at which this member's content hash was last compared; 0: not since startup.",
      UnixSecondsOf(sources.counters.content_compared_ns));
  page.Gauge("pintle_disk_full", "1 while this member's disk is full.",
             sources.counters.disk_full ? 1 : 0);
  page.Gauge("etcd_disk_defrag_inflight", "1 while the store is being defragmented.",
             sources.counters.defragmenting ? 1 : 0);
  page.Histogram("etcd_disk_backend_defrag_duration_seconds",
                 "Duration of defragmentations, automatic ones included.",
                 sources.counters.defragmentations);
  const LogFacts log = sources.log();
  const auto edges = base::Edges<kDiskBuckets>(0.001, 2);
  page.Histogram("etcd_disk_wal_fsync_duration_seconds",
                 "Latency of WAL fsync in seconds, with the write of a large batch.", edges,
                 log.syncs.counts, log.syncs.sum_seconds);
  page.Histogram("etcd_disk_wal_write_duration_seconds",
                 "Latency of WAL writes in seconds, excluding fsync. Large ones wait for the disk.",
                 edges, log.writes.counts, log.writes.sum_seconds);
  page.Gauge("etcd_disk_wal_write_bytes_total", "Bytes written to the WAL.",
             static_cast<double>(log.bytes_written));
  page.Histogram("etcd_disk_backend_commit_duration_seconds",
                 "Latency of writing a batch of applied requests to the store, in seconds.",
                 sources.counters.store_writes);
}

void AddWatches(Page& page, const MetricsSources& sources) {
  const watch::Hub::Stats watches = sources.member.hub().stats();
  page.Gauge("etcd_debugging_mvcc_watcher_total", "Number of open watches.",
             static_cast<double>(watches.watches));
  page.Gauge("etcd_debugging_mvcc_watch_stream_total", "Number of open watch streams.",
             static_cast<double>(sources.face.watch_streams.load()));
  page.Gauge("etcd_debugging_mvcc_slow_watcher_total",
             "Number of watches that lag behind the current revision.",
             static_cast<double>(watches.behind));
  page.Counter("etcd_debugging_mvcc_events_total", "Number of events sent to watches.",
               static_cast<double>(watches.events_delivered));
  const etcd::WatchTurns& turns = sources.face.watch_turns;
  const std::string loop = "etcd_debugging_server_watch_send_loop_";
  page.Histogram(loop + "watch_stream_duration_seconds",
                 "Time to send a batch of watch events, in seconds.", turns.events);
  page.Histogram(loop + "watch_stream_duration_per_event_seconds",
                 "Time to send a batch of watch events divided by its size, in seconds.",
                 turns.per_event);
  page.Histogram(loop + "control_stream_duration_seconds",
                 "Time to send a watch control response (created, canceled or synced), in seconds.",
                 turns.controls);
  page.Histogram(loop + "progress_duration_seconds",
                 "Time to respond to a watch progress request, in seconds.", turns.progress);
}

void AddLeases(Page& page, const MetricsSources& sources) {
  const replica::MemberCounters& counters = sources.counters;
  page.Counter("etcd_debugging_lease_granted_total", "Number of leases granted.",
               Number(counters.leases_granted));
  page.Counter("etcd_debugging_lease_renewed_total",
               "Number of lease renewals handled by this member as leader.",
               Number(counters.leases_renewed));
  page.Counter("etcd_debugging_lease_revoked_total",
               "Number of leases revoked, including expired ones.",
               Number(counters.leases_revoked));
  page.Counter("etcd_debugging_server_lease_expired_total",
               "Number of leases that expired while this member was the leader.",
               Number(counters.leases_expired));
  page.Histogram("etcd_debugging_lease_ttl_total", "TTLs of granted leases in seconds.",
                 counters.lease_ttls);
}

}  // namespace pintle::server::metrics
