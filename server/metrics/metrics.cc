#include "server/metrics/metrics.h"

#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "kv/mvcc/alarm_set.h"
#include "server/etcd/version.h"
#include "server/metrics/build_info.h"
#include "server/metrics/process.h"

namespace pintle::server::metrics {
namespace {

// "3.6"
std::string ClusterVersion(const replica::LocalMember& member) {
  const std::string target = member.downgrade_target();
  return etcd::ShortVersion(target.empty() ? etcd::ReportedClusterVersion() : target);
}

void AddRaft(Page& page, const replica::MemberStatus& status, bool learner) {
  page.Gauge("etcd_server_has_leader", "Whether this member has a leader (1) or not (0).",
             status.leader_id != 0);
  page.Gauge("etcd_server_is_leader", "Whether this member is the leader (1) or not (0).",
             status.is_leader);
  page.Gauge("etcd_server_is_learner", "Whether this member is a learner (1) or not (0).", learner);
  page.Counter("etcd_server_leader_changes_seen_total",
               "Number of leader changes seen since startup.",
               static_cast<double>(status.leader_changes));
  // Gauges although their names end in _total: the values are raft indexes, as in etcd.
  page.Gauge("etcd_server_proposals_committed_total",
             "Highest committed Raft index known to this member.",
             static_cast<double>(status.committed_index));
  page.Gauge("etcd_server_proposals_applied_total", "Highest Raft index applied by this member.",
             static_cast<double>(status.applied_index));
  page.Gauge("etcd_server_proposals_pending",
             "Number of pending proposals from this member's clients.",
             static_cast<double>(status.proposals_pending));
  page.Counter("etcd_server_proposals_failed_total",
               "Number of proposals that failed or timed out.",
               static_cast<double>(status.proposals_failed));
}

void AddHealth(Page& page, const etcd::FaceCounters& face) {
  page.Counter("etcd_server_health_success", "Number of successful /health checks.",
               static_cast<double>(face.health_successes.Get()));
  page.Counter("etcd_server_health_failures", "Number of failed /health checks.",
               static_cast<double>(face.health_failures.Get()));
  for (const auto& [key, check] : face.probes.Read()) {
    const Labels labels = {{"type", key.first}, {"name", key.second}};
    page.Gauge("etcd_server_healthcheck",
               "Result of each /livez and /readyz check: 1 for success, 0 for failure.",
               check.healthy, labels);
    for (const bool good : {true, false}) {
      Labels with_status = labels;
      with_status.emplace_back("status", good ? "success" : "error");
      page.Counter("etcd_server_healthchecks_total",
                   "Number of /livez and /readyz checks, by result.",
                   static_cast<double>(good ? check.successes : check.failures), with_status);
    }
  }
}

// As in etcd, a disarmed alarm reads 0. Otherwise its last value would stand for minutes.
void AddAlarms(Page& page, const replica::LocalMember& member) {
  std::map<std::pair<uint64_t, kv::AlarmType>, bool> alarms;
  for (const replica::ClusterMember& each : member.members()) {
    for (const kv::AlarmType type : {kv::AlarmType::kNoSpace, kv::AlarmType::kCorrupt})
      alarms[{each.id, type}] = false;
  }
  const auto view = member.view();
  for (const kv::Alarm& alarm : view->Alarms()) alarms[{alarm.member_id, alarm.type}] = true;
  for (const auto& [alarm, is_active] : alarms) {
    page.Gauge("etcd_debugging_server_alarms", "Whether an alarm is active (1) or not (0).",
               is_active,
               {{"server_id", HexId(alarm.first)}, {"alarm_type", kv::NameOf(alarm.second)}});
  }
}

}  // namespace

std::string HexId(uint64_t id) { return absl::StrCat(absl::Hex(id)); }

void AddServer(Page& page, const MetricsSources& sources) {
  const replica::MemberStatus status = sources.member.status();
  const replica::MemberCounters& counters = sources.counters;
  AddRaft(page, status, sources.member.is_learner());
  page.Gauge("etcd_server_id", "ID of this member, as a label.", 1,
             {{"server_id", HexId(status.member_id)}});
  page.Gauge("etcd_server_version", "The etcd version reported to clients, as a label.", 1,
             {{"server_version", etcd::ReportedVersion()}});
  page.Gauge("etcd_server_go_version", "Placeholder: Pintle is not written in Go.", 1,
             {{"server_go_version", "none"}});
  page.Gauge("etcd_cluster_version", "Cluster version agreed on by all members, as a label.", 1,
             {{"cluster_version", ClusterVersion(sources.member)}});
  page.Gauge("etcd_server_quota_backend_bytes",
             "Store size in bytes above which the NOSPACE alarm is raised; 0: no limit.",
             static_cast<double>(sources.quota_bytes));
  page.Counter("etcd_server_heartbeat_send_failures_total",
               "Number of leader heartbeats sent more than one interval late.",
               static_cast<double>(counters.late_heartbeats.Get()));
  page.Counter("etcd_server_slow_apply_total",
               "Number of requests that took more than 100 ms to apply.",
               static_cast<double>(counters.slow_applies.Get()));
  page.Counter("etcd_server_slow_read_indexes_total",
               "Number of linearizable reads that timed out.",
               static_cast<double>(counters.reads_failed.Get()));
  page.Counter("etcd_server_read_indexes_failed_total",
               "Number of leader changes during which linearizable reads waited.",
               static_cast<double>(counters.reads_repeated.Get()));
  page.Counter("etcd_server_learner_promote_successes",
               "Number of successful learner promotions requested through this member.",
               static_cast<double>(sources.face.promotions.Get()));
  for (const auto& [reason, count] : sources.face.promotion_failures.Read()) {
    page.Counter("etcd_server_learner_promote_failures",
                 "Number of failed learner promotions requested through this member.",
                 static_cast<double>(count), {{"Reason", reason}});
  }
  AddHealth(page, sources.face);
  AddAlarms(page, sources.member);
}

// etcd's gates, and whether what they stand for is done: some of it always, whatever the flag says.
void AddFeatures(Page& page) {
  struct Feature {
    const char* name;
    const char* stage;
    bool done;
  };
  constexpr Feature kFeatures[] = {
      {"CompactHashCheck", "ALPHA", true},
      {"FastLeaseKeepAlive", "BETA", true},
      {"InitialCorruptCheck", "ALPHA", true},
      {"LeaseCheckpoint", "ALPHA", true},
      {"LeaseCheckpointPersist", "ALPHA", true},
      {"PriorityRequest", "ALPHA", false},
      {"SetMemberLocalAddr", "ALPHA", false},
      {"StopGRPCServiceOnDefrag", "ALPHA", false},
      {"TxnModeWriteWithSharedBuffer", "BETA", false},
  };
  for (const Feature& feature : kFeatures) {
    page.Gauge("etcd_server_feature_enabled",
               "Whether the feature behind an etcd feature gate is enabled (1) or not (0).",
               feature.done, {{"name", feature.name}, {"stage", feature.stage}});
  }
}

void AddProcess(Page& page) {
  page.Gauge("pintle_build_info", "Pintle release and commit of this member, as labels.", 1,
             {{"release", Release()}, {"commit", Commit()}});
  const ProcessFacts facts = ReadProcessFacts();
  page.Counter("process_cpu_seconds_total", "User and system CPU time in seconds.",
               facts.cpu_seconds);
  page.Gauge("process_resident_memory_bytes", "Resident memory in bytes.",
             static_cast<double>(facts.resident_bytes));
  page.Gauge("process_virtual_memory_bytes", "Virtual memory in bytes.",
             static_cast<double>(facts.virtual_bytes));
  page.Gauge("process_virtual_memory_max_bytes", "Virtual memory limit in bytes; -1: unlimited.",
             static_cast<double>(facts.max_virtual_bytes));
  page.Gauge("process_open_fds", "Number of open file descriptors.",
             static_cast<double>(facts.open_fds));
  page.Gauge("process_max_fds", "Limit on open file descriptors.",
             static_cast<double>(facts.max_fds));
  page.Counter("process_network_receive_bytes_total", "Bytes received over the network.",
               static_cast<double>(facts.received_bytes));
  page.Counter("process_network_transmit_bytes_total", "Bytes sent over the network.",
               static_cast<double>(facts.sent_bytes));
  page.Gauge("process_start_time_seconds", "Process start time in seconds since the Unix epoch.",
             facts.start_time_unix_seconds);
  page.Gauge("os_fd_used", "Number of open file descriptors.", static_cast<double>(facts.open_fds));
  page.Gauge("os_fd_limit", "Limit on open file descriptors.", static_cast<double>(facts.max_fds));
}

std::string MetricsText(const MetricsSources& sources) {
  Page page;
  AddServer(page, sources);
  AddStore(page, sources);
  AddDisk(page, sources);
  AddSnapshots(page, sources);
  AddWatches(page, sources);
  AddLeases(page, sources);
  AddNetwork(page, sources);
  AddCalls(page, sources);
  sources.add_health(page);
  AddFeatures(page);
  AddProcess(page);
  AddWhatNeverHappens(page);
  return page.Text();
}

}  // namespace pintle::server::metrics
