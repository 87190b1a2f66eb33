// pintle-bench: load against any server of etcd's v3 API, and what it cost that server.
#include <sched.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

#include "base/small_file.h"
#include "base/status_macros.h"
#include "bench/load/runner.h"
#include "bench/load/trouble.h"

namespace pintle::bench {
namespace {

constexpr char kDescription[] =
    "pintle-bench: load generator for etcd v3 API servers (Pintle or etcd).\n"
    "\n"
    "  pintle-bench put   --endpoints 127.0.0.1:2379 --clients 64\n"
    "  pintle-bench range --endpoints … --keys 100000 [--serializable] [--limit 500]\n"
    "  pintle-bench txn   --endpoints …      kube-apiserver's compare-and-swap updates\n"
    "  pintle-bench watch --endpoints … --watchers 1000 --watch-connections 1 --clients 1\n"
    "  pintle-bench keepalive --endpoints … --leases 100000\n"
    "  pintle-bench put --endpoints … --leases 50000 --lease-ttl 20   while the leases expire\n"
    "  pintle-bench put --endpoints … --rate 2000 --fill 500000 --while catching-up\n"
    "\n"
    "With --while, the workload is measured twice: alone, then under background load:\n"
    "  compacting    compaction of old revisions\n"
    "  catching-up   a watcher that catches up on the writes of --fill\n"
    "  listing       range requests that return all keys in one response\n"
    "  other         your own load, from the first result until you press Enter\n"
    "\n"
    "With --server-pids, it also reports the servers' CPU time, disk writes and largest RSS.\n"
    "bench/compare runs it against Pintle and etcd in turn.";

// `trouble`: what was going on beside, empty for nothing.
void Print(const Options& options, const std::string& trouble, const Result& result) {
  const double rate = static_cast<double>(result.operations) / result.seconds;
  const double operations = std::max(static_cast<double>(result.operations), 1.0);
  const double cpu = result.server_cpu_seconds * 1e6 / operations;
  const double own_cpu = result.own_cpu_seconds * 1e6 / operations;
  const double switches = static_cast<double>(result.server_switches) / operations;
  const double written = static_cast<double>(result.server_written_bytes) / operations;
  if (options.json) {
    std::printf(
        "{\"workload\":\"%s\",\"clients\":%d,\"operations\":%ld,\"errors\":%ld,\"seconds\":%.3f,"
        "\"per_second\":%.1f,"
        "\"p50_us\":%.0f,\"p99_us\":%.0f,\"max_us\":%.0f,\"server_cpu_us_per_op\":%.3f,"
        "\"server_switches_per_op\":%.2f,\"own_cpu_us_per_op\":%.3f,\"server_rss_bytes\":%ld,"
        "\"while\":\"%s\",\"rounds\":%.2f,\"watched_events\":%ld,\"loop_cpu_us_per_op\":%.3f,"
        "\"apply_cpu_us_per_op\":%.3f,\"server_written_bytes_per_op\":%.0f}\n",
        options.workload.c_str(), options.clients, static_cast<long>(result.operations),
        static_cast<long>(result.errors), result.seconds, rate, result.latency.Percentile(0.5),
        result.latency.Percentile(0.99), result.latency.max(), cpu, switches, own_cpu,
        static_cast<long>(result.server_rss_bytes), trouble.c_str(), result.trouble_rounds,
        static_cast<long>(result.watched_events), result.leader.loop * 1e6 / operations,
        result.leader.apply * 1e6 / operations, written);
    return;
  }
  if (!trouble.empty())
    std::printf("while %s (%.2f times), ", trouble.c_str(), result.trouble_rounds);
  std::printf("%s: %ld %s in %.1f s = %.0f/s, %ld errors%s%s\n", options.workload.c_str(),
              static_cast<long>(result.operations),
              options.workload == "watch" ? "events" : "operations", result.seconds, rate,
              static_cast<long>(result.errors), result.errors > 0 ? "; first: " : "",
              result.first_error.c_str());
  std::printf("latency: p50 %.0f us, p99 %.0f us, max %.0f us\n", result.latency.Percentile(0.5),
              result.latency.Percentile(0.99), result.latency.max());
  std::printf("pintle-bench itself: %.1f us CPU per operation\n", own_cpu);
  if (!options.server_pids.empty()) {
    std::printf(
        "servers: %.1f us CPU, %.1f context switches and %.0f bytes to disk per operation, "
        "largest RSS %.0f MB\n",
        cpu, switches, written, static_cast<double>(result.server_rss_bytes) / 1e6);
  }
}

absl::StatusOr<Result> MeasureAndPrint(const Options& options, const std::string& trouble,
                                       Runner& runner) {
  absl::StatusOr<Result> result = runner.Measure();
  if (result.ok()) Print(options, trouble, *result);
  std::fflush(stdout);  // who makes the trouble begins when it reads this
  return result;
}

absl::StatusOr<Result> Run(const Options& options) {
  Runner runner(options);
  PINTLE_RETURN_IF_ERROR(runner.Start());
  absl::StatusOr<Result> alone = MeasureAndPrint(options, "", runner);
  if (!alone.ok() || options.trouble.empty()) return alone;
  runner.BeginTrouble();
  return MeasureAndPrint(options, options.trouble, runner);
}

bool IsSane(const Options& options) {
  if (options.total < 0 || (options.total > 0 && !options.trouble.empty())) return false;
  if (options.total > 0 && options.workload == "keepalive") return false;
  if (options.workload == "keepalive" && options.leases == 0) return false;
  if (options.workload == "watch" && options.prev_kv_watch) return false;
  if (options.trouble == "catching-up" && options.fill == 0) return false;
  return options.clients > 0 && options.connections > 0 && options.keys > 0 &&
         options.watchers > 0 && options.value_bytes <= size_t{1} << 20 && options.leases >= 0 &&
         options.rate >= 0 && options.fill >= 0;
}

// Clients are other machines' work: here they take a core only when no server wants it at once.
void LetServersGoFirst() {
  const sched_param none{};
  (void)sched_setscheduler(0, SCHED_BATCH, &none);  // threads that begin later have it too
}

void AddTlsFlags(CLI::App& app, net::ClientTlsFlags& tls) {
  app.add_option("--cacert", tls.ca_file, "CA bundle for verifying the servers (PEM)")
      ->envname("ETCDCTL_CACERT");
  app.add_option("--cert", tls.cert_file, "Client certificate file (PEM)")->envname("ETCDCTL_CERT");
  app.add_option("--key", tls.key_file, "Client private key file (PEM)")->envname("ETCDCTL_KEY");
  app.add_flag("--insecure-skip-tls-verify", tls.skip_verify,
               "Do not verify the servers' certificates")
      ->envname("ETCDCTL_INSECURE_SKIP_TLS_VERIFY");
}

void AddWatchAndLeaseFlags(CLI::App& app, Options& options) {
  app.add_option("--watchers", options.watchers, "watch: watcher count")->capture_default_str();
  app.add_option("--watch-connections", options.watch_connections, "watch: number of streams")
      ->capture_default_str();
  app.add_flag("--prev-kv-watch", options.prev_kv_watch, "Keep a prev_kv watch open on all keys");
  app.add_option("--leases", options.leases, "Leases to grant first (keepalive renews them)")
      ->capture_default_str();
  app.add_option("--lease-ttl", options.lease_ttl_seconds, "Lease TTL in seconds")
      ->capture_default_str();
  app.add_flag("--lease-keys", options.lease_keys, "Attach one key to each lease");
}

void AddKeyAndValueFlags(CLI::App& app, Options& options) {
  app.add_option("--keys", options.keys, "Size of the key space")->capture_default_str();
  app.add_option("--fill", options.fill, "Puts before the run (range: at least one per key)");
  CLI::Option* const size =
      app.add_option("--value-bytes", options.value_bytes, "Size of each random value in bytes")
          ->capture_default_str();
  app.add_option_function<std::string>(
         "--value-file",
         [&options](const std::string& path) {
           absl::StatusOr<std::string> bytes = base::ReadSmallFile(path);
           if (!bytes.ok()) throw CLI::ValidationError(std::string(bytes.status().message()));
           options.value_template = *std::move(bytes);
         },
         "Use this file as the value, with new hexadecimal identifiers in each put")
      ->excludes(size);
  app.add_flag("--serializable", options.serializable, "range: use serializable (local) reads");
  app.add_option("--limit", options.range_limit, "range: keys per page")->capture_default_str();
  app.add_flag("--closed-range", options.closed_range, "range: end each range after --limit keys");
}

void AddPacingFlags(CLI::App& app, Options& options) {
  app.add_option("--total", options.total, "Measure this many requests, without a warm-up");
  app.add_flag("--wait", options.wait, "Print \"ready\" after the setup and wait for Enter");
  app.add_option("--rate", options.rate, "Total requests per second (default: unlimited)");
  app.add_option_function<double>(
      "--compact-every", [&options](double every) { options.compact_every = absl::Seconds(every); },
      "Seconds between compactions, each to the revision of the previous one's time");
}

int Main(int argc, char** argv) {
  LetServersGoFirst();
  Options options;
  std::string endpoints = "127.0.0.1:2379";
  net::ClientTlsFlags tls;
  double seconds = 10;
  double warmup = 1;
  double trouble_seconds = 0;
  CLI::App app(kDescription, "pintle-bench");
  app.add_option("workload", options.workload, "Workload: put, range, txn, watch or keepalive")
      ->required()
      ->check(CLI::IsMember({"put", "range", "txn", "watch", "keepalive"}));
  app.add_option("--endpoints", endpoints, "Comma-separated endpoints (host:port or URL)")
      ->envname("ETCDCTL_ENDPOINTS")
      ->capture_default_str();
  AddTlsFlags(app, tls);
  app.add_option("--clients", options.clients, "Concurrent requests (watch: writers)")
      ->capture_default_str();
  app.add_option("--connections", options.connections, "TCP connections shared by the clients")
      ->capture_default_str();
  app.add_option("--seconds", seconds, "Measurement duration in seconds")->capture_default_str();
  app.add_option("--warmup", warmup, "Warm-up duration in seconds")->capture_default_str();
  AddPacingFlags(app, options);
  AddKeyAndValueFlags(app, options);
  AddWatchAndLeaseFlags(app, options);
  app.add_option("--while", options.trouble, "Measure again under this background load")
      ->check(CLI::IsMember(Trouble::Kinds()));
  app.add_option("--while-seconds", trouble_seconds,
                 "Longest second measurement (default: --seconds)");
  app.add_option("--seed", options.seed, "Random seed")->capture_default_str();
  app.add_option("--server-pids", options.server_pids, "Server PIDs, for CPU and RSS figures")
      ->delimiter(',');
  app.add_flag("--json", options.json, "Print each result as one line of JSON");
  CLI11_PARSE(app, argc, argv);
  if (!IsSane(options) || seconds <= 0) {
    std::fprintf(
        stderr,
        "pintle-bench: a number is out of range, or the flags do not fit the workload (keepalive "
        "needs --leases, catching-up needs --fill, watch excludes --prev-kv-watch, "
        "--total excludes keepalive and --while); see --help\n");
    return 2;
  }
  absl::StatusOr<std::vector<net::Endpoint>> parsed = net::ParseEndpoints(endpoints, tls);
  if (!parsed.ok()) {
    std::fprintf(stderr, "pintle-bench: %s\n", std::string(parsed.status().message()).c_str());
    return 2;
  }
  options.endpoints = *std::move(parsed);
  options.connections = std::min(options.connections, options.clients);
  options.duration = absl::Seconds(seconds);
  options.trouble_duration = absl::Seconds(trouble_seconds > 0 ? trouble_seconds : seconds);
  options.warmup = absl::Seconds(warmup);
  if (options.workload == "range") options.fill = std::max(options.fill, options.keys);

  const absl::StatusOr<Result> result = Run(options);
  if (!result.ok()) {
    std::fprintf(stderr, "pintle-bench: %s\n", result.status().ToString().c_str());
    return 1;
  }
  return result->operations > 0 ? 0 : 1;
}

}  // namespace
}  // namespace pintle::bench

int main(int argc, char** argv) { return pintle::bench::Main(argc, argv); }
