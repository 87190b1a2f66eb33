// Config: what a member is told at its start: etcd's flags, ETCD_* variables and YAML keys, and a
// few of our own for the façade.
//
// Precedence is etcd's: a flag and its variable exclude each other; with --config-file both are
// ignored but for that one. Limits and contradictions are checked here, before anything is opened.
// Errors are one line and say what to do.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "net/tls/tls_policy.h"
#include "server/process/config/api_config.h"

namespace pintle::server {

// "http://host:port", "https://…"; "unix://…" and "unixs://…" (TLS inside) with a file's name as
// host.
struct Url {
  std::string scheme = "http";
  std::string host;
  uint16_t port = 0;
  std::string text;  // as given, with the scheme in lower case

  bool tls() const { return scheme == "https" || scheme == "unixs"; }
  bool local() const { return scheme == "unix" || scheme == "unixs"; }
};

inline constexpr char kJournalOutput[] = "systemd/journal";  // of --log-outputs

// Of --quota-backend-bytes, where 0 means etcd's default. Negative: none.
constexpr int64_t QuotaOrDefault(int64_t flag) { return flag == 0 ? int64_t{2} << 30 : flag; }

struct ArchiveConfig {
  static constexpr char kNone[] = "none";  // the operator has backups of another kind

  std::string url;
  std::string key_file;
  std::string credentials_file;
  absl::Duration retention = absl::Hours(7 * 24);  // 0: forever

  bool is_enabled() const { return !url.empty() && url != kNone; }
};

struct InitialMember {
  std::string name;
  std::vector<std::string> peer_urls;
};

struct Config {
  std::string file;            // --config-file; empty: none
  bool is_file_empty = false;  // it has no keys
  std::string name = "default";
  std::string data_dir;  // default: <name>.etcd
  std::string wal_dir;   // empty: in the data-dir
  std::vector<Url> listen_peer_urls;
  std::vector<Url> listen_client_urls;
  std::vector<Url> listen_client_http_urls;  // empty: HTTP is answered where gRPC is
  std::vector<Url> listen_metrics_urls;
  std::vector<std::string> initial_advertise_peer_urls;
  std::vector<std::string> advertise_client_urls;
  std::vector<InitialMember> initial_cluster;
  bool initial_cluster_given = false;
  bool discovery = false;  // a discovery flag is set, which only a member with data can ignore
  std::string initial_cluster_state = "new";
  std::string initial_cluster_token = "etcd-cluster";
  bool strict_reconfig_check = true;
  bool avoid_leadership = false;
  int64_t max_learners = 1;
  bool unsafe_no_fsync = false;
  bool enable_pprof = false;
  bool force_new_cluster = false;
  bool raise_revision = false;
  bool accept_data_loss = false;
  bool is_recovering = false;  // `pintle member recover` has forced the new cluster, for this start
  absl::Duration backup_max_age = absl::Hours(48);  // 0: any
  std::string restore_id;  // of the last restore that the Helm chart has asked for; no flag
  ArchiveConfig archive;
  int64_t heartbeat_interval_ms = 100;
  int64_t election_timeout_ms = 1000;
  int64_t max_request_bytes = 1572864;
  int64_t quota_backend_bytes = 0;                // 0: etcd's default; negative: none
  std::map<std::string, int64_t> prefix_budgets;  // in bytes
  int64_t snapshot_catchup_entries = 5000;
  int64_t max_txn_ops = 128;
  int64_t max_concurrent_streams = UINT32_MAX;  // so, and 0: any number
  bool grpc_gateway = true;
  std::string metrics = "basic";
  std::string auth_token = "simple";  // or "jwt,…"
  int64_t auth_token_ttl_seconds = 300;
  int64_t bcrypt_cost = 10;
  absl::Duration watch_progress_notify_interval = absl::Minutes(10);
  absl::Duration corrupt_check_time = absl::Hours(4);  // 0: never
  std::map<std::string, bool> feature_gates;

  // Under TLS. The files are read by tls_policies.h.
  net::TlsOptions client_tls;
  net::TlsOptions peer_tls;
  bool client_auto_tls = false;
  bool peer_auto_tls = false;
  bool peer_skip_client_san_verification = false;
  int64_t self_signed_cert_validity = 1;  // years
  std::vector<std::string> cipher_suites;
  std::string tls_min_version = "TLS1.2";
  std::string tls_max_version;

  absl::Duration warning_apply_duration = absl::Milliseconds(100);  // 0 or less: the default
  absl::Duration warning_unary_request_duration = absl::Milliseconds(300);  // likewise
  absl::Duration grpc_keepalive_min_time = absl::Seconds(5);
  absl::Duration grpc_keepalive_interval = absl::Hours(2);  // 0: never
  absl::Duration grpc_keepalive_timeout = absl::Seconds(20);
  bool socket_reuse_port = false;
  bool socket_reuse_address = false;
  std::vector<std::string> cors = {"*"};
  std::vector<std::string> host_whitelist = {"*"};

  std::string logger = "zap";
  std::string log_level = "info";
  std::string log_format = "json";  // or console
  std::vector<std::string> log_outputs = {"default"};
  bool enable_log_rotation = false;
  std::string log_rotation_config_json;
  int64_t io_threads = 0;          // 0: min(4, cores / 2), at least 1
  int64_t memory_limit_bytes = 0;  // 0: what is available

  std::string keyring;  // a file (keyring/keyring.h); empty: none
  std::vector<std::string> tls_san;
  std::vector<std::string> own_hosts;  // for the keyring's certificates, beside tls_san
  // The settings that were left to the keyring, and so also to the join record (join_record.h).
  struct Implied {
    bool name = false;
    bool client_urls = false;
    bool peers = false;
  } implied;
  // False: no list of initial members has this one, and initial_cluster has only been given it.
  bool is_listed = true;
  std::vector<std::string> join_peer_urls;  // the cluster's, when this member joined it

  // The façade. Empty: not served.
  std::vector<Url> api_listen_urls;
  bool api_enabled = true;        // false empties the URLs
  bool api_is_requested = false;  // by a setting; otherwise a keyring has only implied it
  ApiConfig api;
  // --auto-compaction-*; the retention as given: a number means hours, or revisions.
  std::string auto_compaction_mode = "periodic";
  std::string auto_compaction_retention = "0";
  bool auto_compaction_is_explicit = false;  // either one was set
  int64_t compaction_batch_limit = 1000;

  std::string service_cluster_ip_range = "10.96.0.0/16";
  bool service_range_is_explicit = false;
  std::string service_node_port_range = "30000-32767";

  std::string report_version;  // empty: kEtcdVersion

  std::map<std::string, std::string> given;  // by flag, as written; not from --api-flags-from
  std::vector<std::string> ignored_keys;     // of the configuration file
  std::vector<std::string> warnings;         // to be logged once the log is open
};

struct ApiServerFlags;
namespace keyring {
struct Keyring;
}

// What the command line asks for.
struct Invocation {
  enum class Kind { kServe, kHelp, kVersion };
  Kind kind = Kind::kServe;
  Config config;
};

// `environment`: "NAME=value" strings. Errors: INVALID_ARGUMENT for a flag that is unknown or
// malformed (exit 2); FAILED_PRECONDITION for a variable or a config file that is, and for settings
// that contradict each other, UNIMPLEMENTED for etcd's flags that are not built yet (exit 1).
// `api_server` takes the place of --api-flags-from.
absl::StatusOr<Invocation> ParseCommandLine(const std::vector<std::string>& arguments,
                                            const std::vector<std::string>& environment,
                                            const ApiServerFlags* api_server = nullptr);

// As ParseCommandLine, but with all that could be read in spite of the errors (base/error_list.h).
// `keyring` takes the place of the --keyring file.
struct ReviewedCommandLine {
  Invocation invocation;
  absl::Status errors;
};
ReviewedCommandLine ReviewCommandLine(const std::vector<std::string>& arguments,
                                      const std::vector<std::string>& environment,
                                      const keyring::Keyring* keyring = nullptr);

// What --initial-cluster has to be for a member that begins, or joins; nobody asks it of one that
// has data already. FAILED_PRECONDITION: a contradiction, in etcd's words.
absl::Status CheckInitialCluster(const Config& config);

// The settings that name a file which the member reads, but for those of the archive.
std::vector<std::string*> FileSettingsOf(Config& config);
// The paths that those settings and the archive's name. A member needs all of these files to start.
std::vector<std::string> NamedFilesOf(Config config);

// The member's flags, for --help.
void PrintHelp(std::ostream& out);

}  // namespace pintle::server
