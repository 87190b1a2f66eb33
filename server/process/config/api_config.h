// ApiConfig: what a member is told about the Kubernetes API that it serves: kube-apiserver's flags,
// with --api- in front. A plain value, which needs none of the API server's headers;
// process/api/api_options.h reads the files and makes the API's own options.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "net/tls/tls_policy.h"
#include "server/process/config/log_rotation_options.h"

namespace pintle::server {

// --api-audit-webhook-*
struct AuditWebhookConfig {
  int64_t buffer_size = 10'000;  // events that wait
  int64_t batch_max_size = 400;
  absl::Duration batch_max_wait = absl::Seconds(30);
  bool throttles = true;
  double throttle_qps = 10;  // batches a second
  int64_t throttle_burst = 15;
  absl::Duration initial_backoff = absl::Seconds(10);
  bool truncates = false;
  int64_t truncate_max_batch_bytes = 10 << 20, truncate_max_event_bytes = 100 << 10;
};

// --api-oidc-*
struct OidcConfig {
  std::string issuer_url;  // empty: no ID tokens are accepted
  std::string client_id, ca_file;
  std::string username_claim = "sub";
  std::string username_prefix, groups_claim, groups_prefix;
  std::map<std::string, std::string> required_claims;
};

struct ApiConfig {
  // Certificate and key for its users, and whose certificates they may show. Without a certificate:
  // the same TLS as for etcd's clients.
  net::TlsOptions tls;
  std::string tls_min_version;  // "TLS1.3"; empty, both: as for the etcd ports
  std::vector<std::string> tls_cipher_suites;
  std::string advertise_address;
  bool insecure = false;  // beyond loopback, too
  // What it shows to servers behind APIService objects, and whose certificate that is.
  std::string proxy_client_cert_file, proxy_client_key_file;
  std::string requestheader_client_ca_file;
  std::vector<std::string> requestheader_allowed_names;
  // Empty: the usual one, unless `is_from_kube_apiserver`.
  std::vector<std::string> requestheader_username_headers, requestheader_uid_headers,
      requestheader_group_headers, requestheader_extra_headers_prefix;

  std::string kubelet_client_certificate, kubelet_client_key, kubelet_certificate_authority;
  std::vector<std::string> kubelet_preferred_address_types;  // empty: the default

  std::vector<std::string>
      authorization_modes;  // empty: RBAC as soon as anything says who users are
  std::string authorization_config, authentication_config;
  struct Webhook {
    std::string config_file;
    std::string version = "v1beta1";
    absl::Duration positive_ttl, negative_ttl;
  };
  Webhook authorization_webhook{{}, "v1beta1", absl::Minutes(5), absl::Seconds(30)};
  Webhook token_webhook{{}, "v1beta1", absl::Minutes(2), {}};  // one TTL for both
  bool anonymous_auth = true;
  std::string token_auth_file;
  bool enable_bootstrap_token_auth = true;
  bool service_account_extend_token_expiration = true;
  std::vector<std::string> service_account_issuers;
  std::vector<std::string> service_account_key_files;
  std::string service_account_signing_key_file;
  std::string service_account_jwks_uri;
  absl::Duration service_account_max_token_expiration = absl::ZeroDuration();  // 0: unset
  std::vector<std::string> audiences;
  std::vector<std::string> enabled_admission_plugins;
  std::vector<std::string> disabled_admission_plugins;
  std::string admission_control_config_file;
  bool allow_privileged = true;
  int64_t default_not_ready_toleration_seconds = 300, default_unreachable_toleration_seconds = 300;
  std::vector<std::string> runtime_config;
  absl::Duration request_timeout = absl::Minutes(1), shutdown_delay_duration;  // 0: none
  absl::Duration shutdown_watch_termination_grace_period = absl::Minutes(1);
  double goaway_chance = 0;
  bool enable_priority_and_fairness = true;
  int64_t max_requests_inflight = 400, max_mutating_requests_inflight = 200;
  bool enable_aggregator_routing = false;
  bool compresses_responses = true;  // the gate APIResponseCompression
  std::string endpoint_reconciler_type = "lease";
  std::string encryption_provider_config;  // a file; empty: everything is stored as it is
  bool encryption_provider_config_automatic_reload = false;
  std::optional<absl::Duration> etcd_compaction_interval;  // unset: the default
  absl::Duration event_ttl = absl::Hours(1);
  std::string audit_log_path;  // empty: none
  LogRotation audit_log_rotation;
  std::string audit_policy_file;
  std::string audit_webhook_config_file;  // empty: none
  std::string audit_webhook_mode = "batch";
  AuditWebhookConfig audit_webhook;
  std::string egress_selector_config_file;
  OidcConfig oidc;
  std::vector<std::string> oidc_signing_algs;  // empty: the default

  std::string flags_from;  // a file with kube-apiserver's command line
  // What that command line implies (apiserver_flags.h).
  bool is_from_kube_apiserver = false;
  std::map<std::string, std::string> host_paths;  // of its manifest's mounts
  bool has_kube_apiserver_flags = false;          // also under envtest
  bool expects_controllers = true;
  absl::Duration webhook_start_wait;
  std::map<std::string, bool> admission_defaults;  // where they differ from a member's

  std::map<std::string, std::string> given_flags;  // without api-, for /flagz
};

}  // namespace pintle::server
