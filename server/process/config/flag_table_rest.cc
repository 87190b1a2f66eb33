// The rows of Pintle's own flags, and of those that etcd has and that do nothing here.
#include <algorithm>
#include <initializer_list>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "base/status_macros.h"
#include "re2/re2.h"
#include "server/process/config/doubts.h"
#include "server/process/config/flags.h"

namespace pintle::server {
namespace {

// What kind of value a flag has can be seen from its default.
bool IsDuration(std::string_view fallback) {
  return !ParseGoNumber(fallback).ok() && ParseGoDuration(fallback).ok();
}

absl::Status SetPrefixBudgets(Config& config, std::string_view value) {
  constexpr size_t kMaxBudgets = 10'000;
  constexpr int64_t kMaxBudgetBytes = int64_t{1} << 40;
  // A prefix may have any character, but one that holds a whole budget is two budgets.
  static const LazyRE2 kHoldsBudget = {R"(=\s*\d[\w.]*[\s;:|&]|\n|^\[?['"])"};
  config.prefix_budgets.clear();
  for (const std::string& item : SplitList(value)) {
    const size_t equals = item.rfind('=');
    const int64_t bytes =
        equals == item.npos ? -1 : ParseBytes(item.substr(equals + 1)).value_or(-1);
    // A space before the sign would make a prefix that no key has.
    if (equals == 0 || bytes < 0 || bytes > kMaxBudgetBytes || item[equals - 1] == ' ') {
      return absl::InvalidArgumentError("expected PREFIX=BYTES, such as /tenant/=1GiB, but got " +
                                        Quoted(item));
    }
    if (RE2::PartialMatch(item.substr(0, equals), *kHoldsBudget)) return DoubtOfSeparator();
    if (!config.prefix_budgets.emplace(item.substr(0, equals), bytes).second)
      return absl::InvalidArgumentError(Quoted(item.substr(0, equals)) + " has two budgets");
  }
  if (config.prefix_budgets.size() <= kMaxBudgets) return absl::OkStatus();
  return absl::InvalidArgumentError("more than 10000 budgets");
}

// Checks what a flag is given that does nothing here: what etcd cannot read stays a mistake.
FlagSetter ShapeOf(std::string_view fallback, bool boolean) {
  return [=](Config&, std::string_view value) -> absl::Status {
    if (boolean) return ParseGoTruth(value).status();
    if (ParseGoNumber(fallback).ok()) {
      const absl::StatusOr<int64_t> number = ParseGoNumber(value);
      if (number.ok() && *number < 0 && fallback != "0") {
        return absl::InvalidArgumentError("parse error");
      }
      return number.status();
    }
    if (ParseGoDuration(fallback).ok()) return ParseGoDuration(value).status();
    return absl::OkStatus();
  };
}

Flag WithoutEffect(std::string_view name, std::string_view fallback, std::string_view why,
                   bool boolean = false, std::vector<std::string_view> older = {}) {
  return {.name = name,
          .fallback = fallback,
          .help = why,
          .boolean = boolean,
          .set = ShapeOf(fallback, boolean),
          .older = std::move(older),
          .duration = IsDuration(fallback),
          .standing = FlagStanding::kNoEffect};
}

Flag Obsolete(std::string_view name, std::string_view fallback, FlagSetter shape) {
  return {.name = name,
          .fallback = fallback,
          .help = "Obsolete and ignored.",
          .set = std::move(shape),
          .duration = IsDuration(fallback),
          .standing = FlagStanding::kObsolete};
}

// One that etcd itself ignores, whatever its value, also without one.
Flag Ignored(std::string_view name) {
  return {.name = name, .boolean = true, .standing = FlagStanding::kObsolete};
}

FlagSetter OneOfThese(std::vector<std::string> choices) {
  return [choices = std::move(choices)](Config&, std::string_view value) -> absl::Status {
    if (value.empty() || std::ranges::count(choices, value) > 0) return absl::OkStatus();
    return absl::InvalidArgumentError("invalid value");
  };
}

absl::Status SetTrustOnlyIssuer(Config& config, std::string_view value) {
  PINTLE_ASSIGN_OR_RETURN(const bool is_on, ParseGoTruth(value));
  config.client_tls.trusts_only_issuer = config.peer_tls.trusts_only_issuer = is_on;
  return absl::OkStatus();
}

// Three numbers.
absl::Status SetReportVersion(Config& config, std::string_view value) {
  int dots = 0;
  bool digit = false;
  for (const char c : value) {
    const bool dot = c == '.';
    if ((dot && !digit) || (!dot && (c < '0' || c > '9'))) dots = 3;
    dots += dot ? 1 : 0;
    digit = !dot;
  }
  if (dots != 2 || !digit) return absl::InvalidArgumentError("expected a version such as 3.6.4");
  config.report_version = std::string(value);
  return absl::OkStatus();
}

std::vector<Flag> RowsWithoutEffect() {
  constexpr std::string_view kBbolt = "it tunes bbolt, which Pintle does not use";
  constexpr std::string_view kAlways = "this is always enabled";
  constexpr std::string_view kLog = "the WAL is truncated by size (see --snapshot-catchup-entries)";
  Flag interval = WithoutEffect("backend-batch-interval", "", kBbolt);
  interval.set = ShapeOf("0s", false);
  interval.duration = true;
  return {
      WithoutEffect("snapshot-count", "100000", kLog),
      WithoutEffect("compaction-sleep-interval", "10ms",
                    "compaction is interleaved with other work", false,
                    {"experimental-compaction-sleep-interval"}),
      WithoutEffect("max-snapshots", "5", kLog),
      WithoutEffect("max-wals", "5", kLog),
      interval,
      WithoutEffect("backend-batch-limit", "0", kBbolt),
      WithoutEffect("backend-bbolt-freelist-type", "map", kBbolt, false,
                    {"experimental-backend-bbolt-freelist-type"}),
      WithoutEffect("bootstrap-defrag-threshold-megabytes", "0",
                    "defragmentation is automatic and online", false,
                    {"experimental-bootstrap-defrag-threshold-megabytes"}),
      WithoutEffect("stop-grpc-service-on-defrag", "false",
                    "defragmentation is automatic and online", true,
                    {"experimental-stop-grpc-service-on-defrag"}),
      WithoutEffect("experimental-txn-mode-write-with-shared-buffer", "true", kBbolt, true),
      WithoutEffect("initial-election-tick-advance", "true", "the first election is always fast",
                    true),
      WithoutEffect("pre-vote", "true", kAlways, true),
      WithoutEffect("experimental-initial-corrupt-check", "true", kAlways, true),
      WithoutEffect("compact-hash-check-enabled", "true", kAlways, true,
                    {"experimental-compact-hash-check-enabled"}),
      WithoutEffect("compact-hash-check-time", "1m", "hashes are compared every 1024 entries",
                    false, {"experimental-compact-hash-check-time"}),
      WithoutEffect("experimental-enable-lease-checkpoint", "true", kAlways, true),
      WithoutEffect("experimental-enable-lease-checkpoint-persist", "true", kAlways, true),
      WithoutEffect("downgrade-check-time", "5s", "versions are compared continuously", false,
                    {"experimental-downgrade-check-time"}),
      WithoutEffect("disable-log-sampling", "false", "logs are never sampled", true),
      WithoutEffect("raft-read-timeout", "5s", "peer failures are detected automatically"),
      WithoutEffect("raft-write-timeout", "5s", "peer failures are detected automatically"),
  };
}

std::vector<Flag> UnimplementedRows() {
  constexpr std::string_view kTracing = "tracing is unimplemented";
  std::vector<Flag> rows = {
      WithoutEffect("memory-mlock", "false", "it is unimplemented; disable swap instead", true,
                    {"experimental-memory-mlock"}),
      WithoutEffect("enable-distributed-tracing", "false", kTracing, true,
                    {"experimental-enable-distributed-tracing"}),
      WithoutEffect("distributed-tracing-address", "localhost:4317", kTracing, false,
                    {"experimental-distributed-tracing-address"}),
      WithoutEffect("distributed-tracing-service-name", "etcd", kTracing, false,
                    {"experimental-distributed-tracing-service-name"}),
      WithoutEffect("distributed-tracing-instance-id", "", kTracing, false,
                    {"experimental-distributed-tracing-instance-id"}),
      WithoutEffect("distributed-tracing-sampling-rate", "0", kTracing, false,
                    {"experimental-distributed-tracing-sampling-rate"}),
  };
  return rows;
}

std::vector<Flag> DiscoveryRows() {
  std::vector<Flag> rows;
  for (const std::string_view name :
       {"discovery", "discovery-srv", "discovery-srv-name", "discovery-token",
        "discovery-endpoints", "discovery-cert", "discovery-key", "discovery-cacert",
        "discovery-user", "discovery-password"}) {
    rows.push_back(
        {.name = name,
         .help = "discovery is unimplemented, and a member that has data does not need it",
         .set =
             [](Config& config, std::string_view value) {
               config.discovery = config.discovery || !value.empty();
               return absl::OkStatus();
             },
         .standing = FlagStanding::kNoEffect});
  }
  return rows;
}

std::vector<Flag> ObsoleteRows() {
  std::vector<Flag> rows = {
      Obsolete("proxy", "off", OneOfThese({"off", "readonly", "on"})),
      Obsolete("discovery-fallback", "proxy", OneOfThese({"exit", "proxy"})),
      Obsolete("v2-deprecation", "not-yet",
               OneOfThese({"not-yet", "write-only", "write-only-skip-check", "write-only-drop-data",
                           "gone"})),
  };
  for (const auto& [name, fallback] : std::initializer_list<std::pair<const char*, const char*>>{
           {"enable-v2", "false"},
           {"debug", "false"},
           {"next-cluster-version-compatible", "false"},
           {"experimental-enable-v2v3", ""},
           {"proxy-failure-wait", "5000"},
           {"proxy-refresh-interval", "30000"},
           {"proxy-dial-timeout", "1000"},
           {"proxy-write-timeout", "5000"},
           {"proxy-read-timeout", "0"},
           {"discovery-proxy", ""},
           {"discovery-insecure-transport", "true"},
           {"discovery-insecure-skip-tls-verify", "false"},
           {"discovery-dial-timeout", "2s"},
           {"discovery-request-timeout", "5s"},
           {"discovery-keepalive-time", "2s"},
           {"discovery-keepalive-timeout", "6s"},
           {"log-package-levels", ""}}) {
    const bool boolean =
        std::string_view(fallback) == "false" || std::string_view(fallback) == "true";
    rows.push_back(Obsolete(name, fallback, ShapeOf(fallback, boolean)));
    rows.back().boolean = boolean;
  }
  for (const std::string_view name :
       {"cluster-active-size", "cluster-remove-delay", "cluster-sync-interval", "config", "force",
        "max-result-buffer", "max-retry-attempts", "peer-heartbeat-interval",
        "peer-election-timeout", "retry-interval", "snapshot", "v", "vv", "test.coverprofile",
        "test.outputdir"}) {
    rows.push_back(Ignored(name));
  }
  return rows;
}

// Most settings beside it are switches, so it is easily mistaken for one.
absl::Status SetArchive(Config& config, std::string_view value) {
  const bool is_off = MeansNoArchive(value);
  config.archive.url = is_off ? std::string_view(ArchiveConfig::kNone) : value;
  const absl::Status doubt = is_off ? absl::OkStatus() : DoubtOfPath(value);
  if (doubt.ok()) return absl::OkStatus();
  return Doubt("it takes a directory, an S3 URL or 'none': " + std::string(doubt.message()));
}

absl::Status SetMemoryLimit(Config& config, std::string_view value) {
  constexpr int64_t kLeastBytes = int64_t{1} << 20;
  PINTLE_RETURN_IF_ERROR(Number(&Config::memory_limit_bytes, 0, int64_t{1} << 50)(config, value));
  if (config.memory_limit_bytes == 0 || config.memory_limit_bytes >= kLeastBytes)
    return absl::OkStatus();
  return Doubt("that is less than 1 MiB; give a unit, as in 512MiB");
}

FlagSetter ArchivePath(std::string ArchiveConfig::*field) {
  return Path([field](Config& config) -> std::string& { return config.archive.*field; });
}

}  // namespace

std::vector<Flag> OwnFlags() {
  return {
      {"io-threads", "0", "Number of threads that serve clients; 0: half the cores, from 1 to 4.",
       false, Number(&Config::io_threads, 0, 64)},
      {"memory-limit-bytes", "0",
       "Memory that caches and clients' buffers are sized for; 0: the cgroup's limit, or the "
       "machine's memory.",
       false, ByteSize(SetMemoryLimit)},
      {"prefix-budget-bytes", "",
       "Comma-separated list of PREFIX=BYTES. A put fails if it would take the keys under a "
       "prefix, "
       "with their history, past that size.",
       false, SetPrefixBudgets},
      {"avoid-leadership", "false",
       "Lead only while no other voter is in sync. For a small or distant member.", true,
       Truth(&Config::avoid_leadership)},
      {"raise-revision", "false",
       "With --force-new-cluster, raise the revision above all that the lost members used, and "
       "compact.",
       true, Truth(&Config::raise_revision)},
      {"accept-data-loss", "false",
       "Start although --force-new-cluster would lose writes, or a migration etcd's v2 keys.", true,
       Truth(&Config::accept_data_loss)},
      {"backup-max-age", "48h0m0s",
       "Warn when the cluster's last backup is older than this; 0: never. Without an archive, up "
       "to 48h means a day.",
       false, NonNegativeDuration(FieldOf(&Config::backup_max_age))},
      {"archive", "",
       "Archive every write to this directory or s3://BUCKET/PREFIX; 'none': do not warn that "
       "there is no archive.",
       false, SetArchive},
      {"archive-retention", "168h0m0s", "How far back the archive can be restored; 0: forever.",
       false, NonNegativeDuration([](Config& config) -> absl::Duration& {
         return config.archive.retention;
       })},
      {"archive-key-file", "", "Encrypt the archive with the first key in this file.", false,
       ArchivePath(&ArchiveConfig::key_file)},
      {"archive-credentials-file", "",
       "AWS credentials file for the archive's bucket (default: the AWS_* variables).", false,
       ArchivePath(&ArchiveConfig::credentials_file)},
      {"keyring", "",
       "The cluster's keyring file, from 'pintle cluster create' or 'pintle certs'. It replaces "
       "the flags for URLs, members and TLS, and turns the Kubernetes API on (see --api-enabled).",
       false, Path(&Config::keyring)},
      {"tls-san", "",
       "Further host names and addresses for the certificates that the member makes from its "
       "keyring, such as a load balancer's.",
       false, List(&Config::tls_san)},
      {"client-cert-optional", "false",
       "Admit clients without a certificate, but only once authentication is enabled.", true,
       Truth([](Config& config) -> bool& { return config.client_tls.ask_for_certificate; })},
      {"trust-only-issuer", "false",
       "On the client and peer ports, trust only the CA that issued the port's own certificate, "
       "and not all of its trusted CA file.",
       true, SetTrustOnlyIssuer},
      {"report-version", "", "The etcd version reported to clients, for tests.", false,
       SetReportVersion},
  };
}

std::vector<Flag> OtherFlags() {
  std::vector<Flag> rows;
  for (const auto more : {RowsWithoutEffect, DiscoveryRows, UnimplementedRows, ObsoleteRows})
    std::ranges::move(more(), std::back_inserter(rows));
  return rows;
}

}  // namespace pintle::server
