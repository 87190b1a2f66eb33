// The rows of the flags that etcd has and that do the same here.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/process/config/doubts.h"
#include "server/process/config/flags.h"

namespace pintle::server {
namespace {

constexpr int64_t kAny = int64_t{1} << 40;

// A mistake in it is no matter of usage (exit 1), as with etcd, which reads it later.
absl::Status SetInitialCluster(Config& config, std::string_view value) {
  std::vector<InitialMember> members;
  for (const auto& piece : SplitList(value)) {
    const auto equals = piece.find('=');
    if (equals == std::string::npos || equals == 0) {
      return absl::FailedPreconditionError(
          "expected a comma-separated list of name=http://host:2380");
    }
    const std::string name = piece.substr(0, equals);
    const std::string url = piece.substr(equals + 1);
    const absl::StatusOr<Url> parsed = ParseUrl(url);
    if (!parsed.ok()) return absl::FailedPreconditionError(parsed.status().message());
    auto known = std::find_if(members.begin(), members.end(),
                              [&](const InitialMember& member) { return member.name == name; });
    if (known == members.end()) known = members.insert(members.end(), {name, {}});
    known->peer_urls.push_back(parsed->text);
  }
  config.initial_cluster = std::move(members);
  return absl::OkStatus();
}

absl::Status SetMaxRequestBytes(Config& config, std::string_view value) {
  PINTLE_RETURN_IF_ERROR(
      AtMost(&Config::max_request_bytes, int64_t{64} << 20, "max-request-bytes")(config, value));
  if (config.max_request_bytes == 0) config.max_request_bytes = Config().max_request_bytes;
  return absl::OkStatus();
}

absl::Status SetCors(Config& config, std::string_view value) {
  const std::vector<std::string> origins = SplitList(value);
  for (const std::string& origin : origins) {
    if (origin != "*") PINTLE_RETURN_IF_ERROR(ParseUrl(origin).status());
  }
  config.cors = origins;
  return absl::OkStatus();
}

absl::Status SetProgressInterval(Config& config, std::string_view value) {
  PINTLE_ASSIGN_OR_RETURN(absl::Duration interval, ParseGoDuration(value));
  if (interval <= absl::ZeroDuration()) interval = Config().watch_progress_notify_interval;
  config.watch_progress_notify_interval = std::max(interval, absl::Milliseconds(100));
  return absl::OkStatus();
}

// name=true, comma separated. Known gates of etcd's promise nothing that Pintle could do without.
absl::Status SetFeatureGates(Config& config, std::string_view value) {
  static constexpr std::string_view kGates[] = {"StopGRPCServiceOnDefrag",
                                                "InitialCorruptCheck",
                                                "CompactHashCheck",
                                                "LeaseCheckpoint",
                                                "LeaseCheckpointPersist",
                                                "TxnModeWriteWithSharedBuffer",
                                                "SetMemberLocalAddr",
                                                "FastLeaseKeepAlive",
                                                "PriorityRequest",
                                                "AllAlpha",
                                                "AllBeta"};
  for (const auto& piece : SplitList(value)) {
    const auto equals = piece.find('=');
    const std::string name = piece.substr(0, equals);
    if (equals == std::string::npos) {
      return absl::InvalidArgumentError(absl::StrCat("missing bool value for ", name));
    }
    const absl::StatusOr<bool> on = ParseGoTruth(piece.substr(equals + 1));
    if (!on.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat("invalid value of ", name, "=", piece.substr(equals + 1), ", must be bool"));
    }
    if (std::ranges::count(kGates, name) == 0) {
      return absl::InvalidArgumentError("unrecognized feature gate: " + name);
    }
    config.feature_gates[name] = *on;
    if (*on && name == "SetMemberLocalAddr") {
      config.warnings.push_back(
          "the feature gate SetMemberLocalAddr has no effect in Pintle: the routing table "
          "determines the source address of peer connections");
    }
  }
  return absl::OkStatus();
}

FlagSetter AppendTo(std::vector<std::string> net::TlsOptions::*names,
                    net::TlsOptions Config::*tls) {
  return List([=](Config& config) -> std::vector<std::string>& { return config.*tls.*names; });
}

FlagSetter TlsText(net::TlsOptions Config::*tls, std::string net::TlsOptions::*field) {
  return Path([=](Config& config) -> std::string& { return config.*tls.*field; });
}

FlagSetter TlsTruth(net::TlsOptions Config::*tls, bool net::TlsOptions::*field) {
  return Truth([=](Config& config) -> bool& { return config.*tls.*field; });
}

}  // namespace

std::vector<Flag> MemberFlags() {
  return {
      {"name", "default", "Human-readable name of this member.", false, Text(&Config::name)},
      {"data-dir", "${name}.etcd", "Directory for this member's WAL and store; created if missing.",
       false, Path(&Config::data_dir)},
      {"wal-dir", "",
       "Dedicated WAL directory, for example on a separate disk (default: inside the data "
       "directory).",
       false, Path(&Config::wal_dir)},
      {"listen-peer-urls", "http://localhost:2380",
       "URLs to listen on for peer traffic, comma-separated.", false,
       Urls(&Config::listen_peer_urls)},
      {"listen-client-urls", "http://localhost:2379",
       "URLs to listen on for client gRPC and HTTP traffic (http, https, unix or unixs), "
       "comma-separated.",
       false, Urls(&Config::listen_client_urls)},
      {"listen-client-http-urls", "",
       "URLs to listen on for client HTTP traffic. If set, the client URLs serve only gRPC.", false,
       Urls(&Config::listen_client_http_urls)},
      {"listen-metrics-urls", "",
       "Additional URLs that serve /metrics, /health, /livez and /readyz.", false,
       Urls(&Config::listen_metrics_urls)},
      {"heartbeat-interval", "100", "Interval between leader heartbeats, in milliseconds.", false,
       Number(&Config::heartbeat_interval_ms, 0, kAny)},
      {"election-timeout", "1000",
       "Time without a leader before an election starts, in milliseconds; at least 5 heartbeat "
       "intervals.",
       false, Number(&Config::election_timeout_ms, 0, kAny)},
      {"max-request-bytes", "1572864", "Maximum size of a client request, in bytes.", false,
       ByteSize(SetMaxRequestBytes)},
      {"max-txn-ops", "128", "Maximum number of operations in a transaction.", false,
       AtMost(&Config::max_txn_ops, 100000, "max-txn-ops")},
      {"snapshot-catchup-entries",
       "5000",
       "Number of log entries kept for lagging followers; more are kept, within a size limit, "
       "while a "
       "connected follower needs them. A follower that needs older entries receives a snapshot.",
       false,
       Number(&Config::snapshot_catchup_entries, 0, kAny),
       {"experimental-snapshot-catchup-entries", "experimental-snapshot-catch-up-entries"}},
      {"watch-progress-notify-interval",
       "10m",
       "Interval between progress notifications to idle watches that request them.",
       false,
       SetProgressInterval,
       {"experimental-watch-progress-notify-interval"},
       true},
  };
}

std::vector<Flag> ClusterFlags() {
  return {
      {"initial-advertise-peer-urls", "http://localhost:2380",
       "Peer URLs that this member advertises to the other members.", false,
       UrlTexts(&Config::initial_advertise_peer_urls)},
      {"advertise-client-urls", "http://localhost:2379",
       "Client URLs that this member advertises to clients.", false,
       UrlTexts(&Config::advertise_client_urls)},
      {"initial-cluster", "default=http://localhost:2380",
       "Initial members of the cluster, as comma-separated name=peer-url pairs.", false,
       SetInitialCluster},
      {"initial-cluster-state", "new", "'new' to bootstrap a cluster, 'existing' to join one.",
       false, OneOf(&Config::initial_cluster_state, {"new", "existing"})},
      {"initial-cluster-token", "etcd-cluster",
       "Bootstrap token that distinguishes clusters with the same URLs.", false,
       Text(&Config::initial_cluster_token)},
      {"force-new-cluster", "false",
       "Restart as a single-member cluster with the existing data, to recover from permanent "
       "quorum loss.",
       true, Truth(&Config::force_new_cluster)},
      {"strict-reconfig-check", "true",
       "Reject membership changes that would put the quorum at risk.", true,
       Truth(&Config::strict_reconfig_check)},
      {"max-learners",
       "1",
       "Maximum number of learners in the cluster. The leader's value applies.",
       false,
       Number(&Config::max_learners, -kAny, kAny),
       {"experimental-max-learners"}},
      {"unsafe-no-fsync", "false",
       "Disable fsync, for tests only. A power failure can lose acknowledged writes.", true,
       Truth(&Config::unsafe_no_fsync)},
      {"feature-gates", "", "etcd feature gates, as comma-separated name=true or name=false pairs.",
       false, SetFeatureGates},
  };
}

std::vector<Flag> SecurityFlags() {
  using Tls = net::TlsOptions;
  constexpr auto kClient = &Config::client_tls;
  constexpr auto kPeer = &Config::peer_tls;
  return {
      {"cert-file", "", "Certificate file for client TLS (PEM); reloaded when it changes.", false,
       TlsText(kClient, &Tls::cert_file)},
      {"key-file", "", "Key file for --cert-file.", false, TlsText(kClient, &Tls::key_file)},
      {"client-cert-auth", "false", "Require client certificates (mTLS).", true,
       TlsTruth(kClient, &Tls::client_cert_auth)},
      {"trusted-ca-file",
       "",
       "CA bundle for client certificates.",
       false,
       TlsText(kClient, &Tls::trusted_ca_file),
       {"ca-file"}},
      {"client-crl-file", "", "CRL for client certificates (PEM or DER).", false,
       TlsText(kClient, &Tls::crl_file)},
      {"client-cert-allowed-hostname", "", "Hostname required in every client certificate.", false,
       AppendTo(&Tls::allowed_hostnames, kClient)},
      {"client-cert-file", "", "Client certificate file for this member's own client connections.",
       false, TlsText(kClient, &Tls::client_cert_file)},
      {"client-key-file", "", "Key file for --client-cert-file.", false,
       TlsText(kClient, &Tls::client_key_file)},
      {"auto-tls", "false", "Use a self-signed certificate for client TLS.", true,
       Truth(&Config::client_auto_tls)},
      {"peer-cert-file", "", "Peer certificate file.", false, TlsText(kPeer, &Tls::cert_file)},
      {"peer-key-file", "", "Peer private key file.", false, TlsText(kPeer, &Tls::key_file)},
      {"peer-client-cert-auth", "false", "Require peer certificates (mTLS).", true,
       TlsTruth(kPeer, &Tls::client_cert_auth)},
      {"peer-trusted-ca-file",
       "",
       "CA bundle for peer certificates.",
       false,
       TlsText(kPeer, &Tls::trusted_ca_file),
       {"peer-ca-file"}},
      {"peer-crl-file", "", "CRL for peer certificates (PEM or DER).", false,
       TlsText(kPeer, &Tls::crl_file)},
      {"peer-cert-allowed-cn", "", "Allowed common names of peers.", false,
       AppendTo(&Tls::allowed_common_names, kPeer)},
      {"peer-cert-allowed-hostname", "", "Hostnames, one of which a peer certificate must match.",
       false, AppendTo(&Tls::allowed_hostnames, kPeer)},
      {"peer-client-cert-file", "", "Client certificate file for outgoing peer connections.", false,
       TlsText(kPeer, &Tls::client_cert_file)},
      {"peer-client-key-file", "", "Key file for --peer-client-cert-file.", false,
       TlsText(kPeer, &Tls::client_key_file)},
      {"peer-skip-client-san-verification",
       "false",
       "Do not verify that a peer's certificate matches its source address.",
       true,
       Truth(&Config::peer_skip_client_san_verification),
       {"experimental-peer-skip-client-san-verification"}},
      {"peer-auto-tls", "false", "Use self-signed certificates for peer TLS.", true,
       Truth(&Config::peer_auto_tls)},
      {"auth-token", "simple",
       "Auth token type: 'simple', or 'jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=10m'.",
       false, Text(&Config::auth_token)},
      {"auth-token-ttl", "300", "Idle lifetime of a simple token, in seconds.", false,
       AtMost(&Config::auth_token_ttl_seconds, kAny, "auth-token-ttl")},
      {"bcrypt-cost", "10", "bcrypt cost for password hashing, 4 to 31; any other value means 10.",
       false, Number(&Config::bcrypt_cost, 0, INT64_MAX)},
      {"self-signed-cert-validity", "1", "Validity of self-signed certificates, in years.", false,
       AtMost(&Config::self_signed_cert_validity, 100, "self-signed-cert-validity")},
      {"cipher-suites", "", "TLS 1.2 ciphers, by Go name.", false, List(&Config::cipher_suites)},
      {"tls-min-version", "TLS1.2", "Minimum version: TLS1.2 or TLS1.3.", false,
       Text(&Config::tls_min_version)},
      {"tls-max-version", "", "Maximum version: TLS1.2 or TLS1.3 (default: the highest).", false,
       Text(&Config::tls_max_version)},
  };
}

std::vector<Flag> TransportFlags() {
  return {
      {"max-concurrent-streams", "4294967295",
       "Maximum number of concurrent streams per client connection.", false,
       Number(&Config::max_concurrent_streams, 0, UINT32_MAX)},
      {"grpc-keepalive-min-time",
       "5s",
       "Minimum interval between client pings; a client that pings more often is disconnected "
       "(GOAWAY too_many_pings).",
       false,
       GoDuration(&Config::grpc_keepalive_min_time),
       {},
       true},
      {"grpc-keepalive-interval",
       "2h",
       "Idle time after which the server pings a client.",
       false,
       GoDuration(&Config::grpc_keepalive_interval),
       {},
       true},
      {"grpc-keepalive-timeout",
       "20s",
       "Time to wait for a ping response before closing the connection.",
       false,
       GoDuration(&Config::grpc_keepalive_timeout),
       {},
       true},
      {"socket-reuse-port", "false", "Set SO_REUSEPORT on listeners.", true,
       Truth(&Config::socket_reuse_port)},
      {"socket-reuse-address", "false", "Set SO_REUSEADDR on listeners; Pintle always does.", true,
       Truth(&Config::socket_reuse_address)},
      {"metrics", "basic",
       "Level of metrics detail: 'extensive' adds RPC latency histograms; any other value means "
       "'basic'.",
       false, Text(&Config::metrics)},
      {"enable-grpc-gateway", "true", "Serve the JSON gateway under /v3/.", true,
       Truth(&Config::grpc_gateway)},
      {"enable-pprof", "false",
       "Serve CPU profiles under /debug/pprof/ to anyone who can reach the client port.", true,
       Truth(&Config::enable_pprof)},
      {"cors", "*", "Allowed CORS origins (URLs), comma-separated.", false, SetCors},
      {"host-whitelist", "*",
       "Hostnames allowed in the Host header of non-TLS HTTP requests, comma-separated.", false,
       List(&Config::host_whitelist)},
  };
}

// As zap reads it.
absl::Status SetLogLevel(Config& config, std::string_view value) {
  const std::string level = absl::AsciiStrToLower({value.data(), value.size()});
  static const FlagSetter& set = *new FlagSetter(
      OneOf(&Config::log_level, {"debug", "info", "warn", "error", "dpanic", "panic", "fatal"}));
  return set(config, level.empty() ? "info" : level == "warning" ? "warn" : level);
}

absl::Status SetLogFormat(Config& config, std::string_view value) {
  static const FlagSetter& set = *new FlagSetter(OneOf(&Config::log_format, {"json", "console"}));
  return set(config, value.empty() ? "json" : value);
}

// Each once.
absl::Status SetLogOutputs(Config& config, std::string_view value) {
  std::vector<std::string>& outputs = config.log_outputs;
  outputs = SplitList(value);
  for (std::string& output : outputs) {
    if (output.starts_with("file:///")) output.erase(0, std::string_view("file://").size());
  }
  std::sort(outputs.begin(), outputs.end());
  outputs.erase(std::unique(outputs.begin(), outputs.end()), outputs.end());
  for (const std::string& output : outputs) PINTLE_RETURN_IF_ERROR(DoubtOfPath(output));
  return absl::OkStatus();
}

std::vector<Flag> LoggingFlags() {
  return {
      {"log-level", "info",
       "Log level: debug, info, warn, error, panic or fatal (case-insensitive).", false,
       SetLogLevel},
      {"log-format", "json", "Log format: json, or console for human-readable text.", false,
       SetLogFormat},
      {"log-outputs",
       "default",
       "Log destinations, comma-separated: default, stderr, stdout, systemd/journal or file paths.",
       false,
       SetLogOutputs,
       {"log-output"}},
      {"enable-log-rotation", "false",
       "Rotate the log file; --log-outputs must name exactly one file.", true,
       Truth(&Config::enable_log_rotation)},
      {"log-rotation-config-json",
       "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": "
       "false}",
       "Log rotation settings: maximum file size in megabytes, and the days and number of files to "
       "keep (0: unlimited).",
       false, Text(&Config::log_rotation_config_json)},
      {"logger", "zap", "Logger; only zap is accepted, for compatibility with etcd.", false,
       Text(&Config::logger)},
      {"warning-unary-request-duration",
       "300ms",
       "Log a request on either API that takes longer than this.",
       false,
       GoDuration(&Config::warning_unary_request_duration),
       {"experimental-warning-unary-request-duration"},
       true},
      {"warning-apply-duration",
       "100ms",
       "Log an etcd read, or the apply of a write, that takes longer than this.",
       false,
       GoDuration(&Config::warning_apply_duration),
       {"experimental-warning-apply-duration"},
       true},
  };
}

// Which of them it is depends on the mode (AutoCompactionOf). To etcd this is no matter of usage,
// and neither is the mode.
absl::Status SetRetention(Config& config, std::string_view value) {
  if (value.starts_with('+')) value.remove_prefix(1);
  const std::string text(value);
  int64_t number = 0;
  if (text.find_first_not_of("0123456789") != std::string::npos ||
      (!text.empty() && !absl::SimpleAtoi(text, &number))) {
    if (!ParseGoDuration(value).ok()) {
      return absl::FailedPreconditionError(
          absl::StrCat("error parsing CompactionRetention: time: invalid duration \"", text, "\""));
    }
  }
  config.auto_compaction_retention = text.empty() ? "0" : text;
  config.auto_compaction_is_explicit = true;
  return absl::OkStatus();
}

absl::Status SetCompactionMode(Config& config, std::string_view value) {
  if (value.empty()) return absl::OkStatus();
  if (value != "periodic" && value != "revision") {
    return absl::FailedPreconditionError(
        absl::StrCat("unknown auto-compaction-mode \"", std::string(value), "\""));
  }
  config.auto_compaction_mode = std::string(value);
  config.auto_compaction_is_explicit = true;
  return absl::OkStatus();
}

absl::Status SetBatchLimit(Config& config, std::string_view value) {
  PINTLE_ASSIGN_OR_RETURN(const int64_t number, ParseGoNumber(value));
  PINTLE_RETURN_IF_ERROR(AtMost(&Config::compaction_batch_limit, 1000000, "compaction-batch-limit")(
      config, number < 0 ? "0" : value));
  if (config.compaction_batch_limit == 0) config.compaction_batch_limit = 1000;  // as etcd
  return absl::OkStatus();
}

absl::Status SetQuota(Config& config, std::string_view value) {
  PINTLE_ASSIGN_OR_RETURN(config.quota_backend_bytes, ParseGoNumber(value));
  if (config.quota_backend_bytes < 0) return absl::OkStatus();
  return AtMost(&Config::quota_backend_bytes, kAny, "quota-backend-bytes")(config, value);
}

std::vector<Flag> UpkeepFlags() {
  return {
      {"quota-backend-bytes", "0",
       "Store size in bytes above which the NOSPACE alarm is raised and only deletes and "
       "compactions are accepted; 0: 2147483648, negative: no limit.",
       false, ByteSize(SetQuota)},
      {"auto-compaction-mode", "periodic",
       "Auto-compaction mode, which sets the unit of the retention: periodic or revision.", false,
       SetCompactionMode},
      {"auto-compaction-retention", "0",
       "History to keep: a duration or a number of hours, or a number of revisions in revision "
       "mode; 0: keep everything.",
       false, SetRetention},
      {"compaction-batch-limit",
       "1000",
       "Maximum number of revisions deleted in one compaction batch.",
       false,
       SetBatchLimit,
       {"experimental-compaction-batch-limit"}},
      {"corrupt-check-time",
       "4h",
       "Interval between corruption checks, in which all members compare their entire stores; 0: "
       "disabled.",
       false,
       GoDuration(&Config::corrupt_check_time),
       {"experimental-corrupt-check-time"},
       true},
  };
}

}  // namespace pintle::server
