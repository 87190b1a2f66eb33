// The rows of the Kubernetes API's flags: kube-apiserver's, with api- in front.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "re2/re2.h"
#include "server/process/config/doubts.h"
#include "server/process/config/flags.h"

namespace pintle::server {
namespace {

template <typename T>
FlagField<T> Api(T ApiConfig::*field) {
  return [field](Config& config) -> T& { return config.api.*field; };
}
FlagField<std::string> Tls(std::string net::TlsOptions::*field) {
  return [field](Config& config) -> std::string& { return config.api.tls.*field; };
}
template <typename T>
FlagField<T> Oidc(T OidcConfig::*field) {
  return [field](Config& config) -> T& { return config.api.oidc.*field; };
}

template <typename T>
FlagField<T> Hook(ApiConfig::Webhook ApiConfig::*webhook, T ApiConfig::Webhook::*field) {
  return [webhook, field](Config& config) -> T& { return config.api.*webhook.*field; };
}

// As kube-apiserver's lists, and unlike etcd's: a repeated flag adds to it.
FlagSetter GrowingList(FlagField<std::vector<std::string>> field,
                       absl::Status (*doubt_of)(std::string_view) = DoubtOfItem) {
  return [field = std::move(field), doubt_of](Config& config, std::string_view value) {
    absl::Status doubt;
    for (std::string& each : SplitList(value)) {
      doubt.Update(doubt_of(each));
      field(config).push_back(std::move(each));
    }
    return doubt;
  };
}

// A common name may have spaces. It then needs double quotes, which kube-apiserver removes too.
absl::Status SetAllowedNames(Config& config, std::string_view value) {
  absl::Status doubt;
  for (const std::string& name : SplitList(value)) {
    const bool is_quoted = name.size() > 2 && name.starts_with('"') && name.ends_with('"');
    config.api.requestheader_allowed_names.push_back(is_quoted ? name.substr(1, name.size() - 2)
                                                               : name);
    if (!is_quoted) doubt.Update(DoubtOfItem(name));
  }
  if (doubt != DoubtOfSeparator()) return doubt;
  return Doubt(
      absl::StrCat(doubt.message(),
                   "; put a name with spaces in a YAML sequence, or in a flag in double quotes"));
}

absl::Status SetAuthorizationModes(Config& config, std::string_view value) {
  constexpr std::string_view kModes[] = {"Node", "RBAC", "Webhook", "AlwaysAllow", "AlwaysDeny"};
  std::vector<std::string>& modes = config.api.authorization_modes;
  // To add to it would leave the API open.
  if (modes == std::vector<std::string>{"AlwaysAllow"}) modes.clear();
  const std::vector<std::string> added = SplitList(value);
  if (added.empty()) return absl::InvalidArgumentError("expected a mode such as RBAC");
  for (const std::string& mode : added) {
    if (std::ranges::count(kModes, mode) == 0) {
      return absl::InvalidArgumentError(
          absl::StrCat("the authorization mode ", Quoted(mode),
                       " is not one of Node, RBAC, Webhook, AlwaysAllow and AlwaysDeny"));
    }
    if (std::ranges::count(modes, mode) == 0) modes.push_back(mode);
  }
  return absl::OkStatus();
}

absl::Status SetApiTlsVersion(Config& config, std::string_view value) {
  const bool is_older = value == "VersionTLS10" || value == "VersionTLS11";
  if (!is_older && !value.empty() && value != "VersionTLS12" && value != "VersionTLS13")
    return absl::InvalidArgumentError("expected VersionTLS12 or VersionTLS13");
  if (is_older) config.warnings.emplace_back("the Kubernetes API serves no TLS older than 1.2");
  if (!value.empty()) config.api.tls_min_version = value == "VersionTLS13" ? "TLS1.3" : "TLS1.2";
  return absl::OkStatus();
}

absl::Status SetApiEnabled(Config& config, std::string_view value) {
  config.api_is_requested = true;
  return Truth(&Config::api_enabled)(config, value);
}

absl::Status SetServiceRange(Config& config, std::string_view value) {
  config.service_cluster_ip_range = value;
  config.service_range_is_explicit = true;
  return absl::OkStatus();
}

Flag DurationFlag(std::string_view name, std::string_view fallback, std::string_view help,
                  FlagField<absl::Duration> field) {
  return {name, fallback, help, false, NonNegativeDuration(std::move(field))};
}

// claim=value, comma separated.
absl::Status SetRequiredClaims(Config& config, std::string_view value) {
  static const LazyRE2 kSeveral = {R"(\s=|=\s|=(?s:.*)[;\s]\S+=)"};
  absl::Status doubt;
  for (const std::string& pair : SplitList(value)) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos || equals == 0) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", pair, "' is not of the form claim=value"));
    }
    config.api.oidc.required_claims[pair.substr(0, equals)] = pair.substr(equals + 1);
    if (RE2::PartialMatch(pair, *kSeveral))
      doubt = Doubt("only commas separate the pairs, and spaces are part of a claim or its value");
  }
  return doubt;
}

std::vector<Flag> AccessFlags() {
  return {
      {"api-listen-url", "",
       "URL to serve the Kubernetes API on. A non-loopback address requires TLS and "
       "authentication.",
       false, Urls(&Config::api_listen_urls)},
      {"api-enabled", "true",
       "If false, the Kubernetes API is off. If unset, a keyring turns it on, unless the store "
       "belongs to another API server.",
       true, SetApiEnabled},
      {"api-advertise-address", "", "Address at which other machines reach the API.", false,
       Text(Api(&ApiConfig::advertise_address))},
      {"api-insecure", "false",
       "Allow serving the API on a non-loopback address without TLS or authentication.", true,
       Truth(Api(&ApiConfig::insecure))},
      {"api-tls-cert-file", "", "Server certificate file for the API (PEM, default: --cert-file).",
       false, Path(Tls(&net::TlsOptions::cert_file))},
      {"api-tls-private-key-file", "", "Key file for --api-tls-cert-file.", false,
       Path(Tls(&net::TlsOptions::key_file))},
      {"api-client-ca-file", "", "CA bundle for authenticating API clients by certificate (PEM).",
       false, Path(Tls(&net::TlsOptions::trusted_ca_file))},
      {"api-proxy-client-cert-file", "",
       "Client certificate file for requests to aggregated API servers (PEM).", false,
       Path(Api(&ApiConfig::proxy_client_cert_file))},
      {"api-proxy-client-key-file", "", "Key file for --api-proxy-client-cert-file.", false,
       Path(Api(&ApiConfig::proxy_client_key_file))},
      {"api-requestheader-client-ca-file", "",
       "CA bundle for front proxies and the proxy client certificate; published to aggregated API "
       "servers in a ConfigMap.",
       false, Path(Api(&ApiConfig::requestheader_client_ca_file))},
      {"api-requestheader-allowed-names", "",
       "Common names allowed in a front proxy's certificate (default: any).", false,
       SetAllowedNames},
      {"api-anonymous-auth", "true", "Treat requests without credentials as system:anonymous.",
       true, Truth(Api(&ApiConfig::anonymous_auth))},
      {"api-token-auth-file", "",
       "Static token file, with lines of the form token,user,uid,\"group1,group2\".", false,
       Path(Api(&ApiConfig::token_auth_file))},
      {"api-enable-bootstrap-token-auth", "true",
       "Accept the bootstrap tokens in kube-system's Secrets, which kubeadm join uses.", true,
       Truth(Api(&ApiConfig::enable_bootstrap_token_auth))},
  };
}

absl::Status SetGoawayChance(Config& config, std::string_view value) {
  constexpr double kMaxChance = 0.02;  // as upstream
  double& chance = config.api.goaway_chance;
  if (absl::SimpleAtod(std::string(value), &chance) && chance >= 0 && chance <= kMaxChance)
    return absl::OkStatus();
  return absl::InvalidArgumentError("expected a number from 0 to 0.02");
}

std::vector<Flag> ServingFlags() {
  return {
      {"api-flags-from", "",
       "File with kube-apiserver's command line, or its static pod manifest. The api- flags are "
       "applied after it.",
       false, Path(Api(&ApiConfig::flags_from))},
      {"api-tls-min-version", "", "VersionTLS12 or VersionTLS13 (default: --tls-min-version).",
       false, SetApiTlsVersion},
      {"api-tls-cipher-suites", "",
       "TLS 1.2 cipher suites, comma-separated (default: --cipher-suites).", false,
       GrowingList(Api(&ApiConfig::tls_cipher_suites))},
      {"api-runtime-config", "",
       "API versions and resources to switch off, such as api/beta=false, comma-separated.", false,
       GrowingList(Api(&ApiConfig::runtime_config))},
      DurationFlag("api-request-timeout", "1m0s",
                   "Time after which a request that is not long-running gets a 504; 0: none.",
                   Api(&ApiConfig::request_timeout)),
      {"api-enable-priority-and-fairness", "true",
       "Queue requests by the FlowSchemas and PriorityLevelConfigurations; false ignores them.",
       true, Truth(Api(&ApiConfig::enable_priority_and_fairness))},
      {"api-max-requests-inflight", "400",
       "Added to --api-max-mutating-requests-inflight, the seats that the priority levels share; "
       "both 0: no limit.",
       false, Number(Api(&ApiConfig::max_requests_inflight), -INT32_MAX, INT32_MAX)},
      {"api-max-mutating-requests-inflight", "200",
       "Added to --api-max-requests-inflight; reads and writes share the sum.", false,
       Number(Api(&ApiConfig::max_mutating_requests_inflight), -INT32_MAX, INT32_MAX)},
      DurationFlag("api-shutdown-delay-duration", "0s",
                   "Time to keep serving after SIGTERM, while the API's /readyz fails.",
                   Api(&ApiConfig::shutdown_delay_duration)),
      DurationFlag("api-shutdown-watch-termination-grace-period", "1m0s",
                   "Longest time over which a stopping member closes the API's connections; 0: "
                   "all at once.",
                   Api(&ApiConfig::shutdown_watch_termination_grace_period)),
      {"api-goaway-chance", "0",
       "Fraction of HTTP/2 requests after which the client must reconnect, up to 0.02. Behind a "
       "load balancer, 0.001 spreads the clients over the members.",
       false, SetGoawayChance},
      {"api-egress-selector-config-file", "",
       "EgressSelectorConfiguration file: proxies for connections to nodes and webhooks.", false,
       Path(Api(&ApiConfig::egress_selector_config_file))},
      {"api-enable-aggregator-routing", "false",
       "Call webhooks and aggregated APIs at an endpoint of their Service, not at its cluster IP.",
       true, Truth(Api(&ApiConfig::enable_aggregator_routing))},
      {"api-endpoint-reconciler-type", "lease",
       "lease, or none to leave the endpoints of the Service kubernetes to another program.", false,
       OneOf(Api(&ApiConfig::endpoint_reconciler_type), {"lease", "none"})},
      {"service-cluster-ip-range",
       "10.96.0.0/16",
       "CIDR for Service cluster IPs, or one of each IP family. It can be widened later.",
       false,
       SetServiceRange,
       {"api-service-cluster-ip-range"}},
      {"service-node-port-range",
       "30000-32767",
       "Range of Services' node ports.",
       false,
       Text(&Config::service_node_port_range),
       {"api-service-node-port-range"}},
  };
}

std::vector<Flag> AuthenticationFlags() {
  constexpr auto kWebhook = &ApiConfig::token_webhook;
  return {
      {"api-authentication-config", "",
       "AuthenticationConfiguration file, with JWT issuers and the paths for anonymous access.",
       false, Path(Api(&ApiConfig::authentication_config))},
      {"api-authentication-token-webhook-config-file", "", "Kubeconfig of a TokenReview webhook.",
       false, Path(Hook(kWebhook, &ApiConfig::Webhook::config_file))},
      {"api-authentication-token-webhook-version", "v1beta1",
       "Version of the TokenReviews that the authentication webhook gets: v1 or v1beta1.", false,
       OneOf(Hook(kWebhook, &ApiConfig::Webhook::version), {"v1", "v1beta1"})},
      DurationFlag("api-authentication-token-webhook-cache-ttl", "2m0s",
                   "Time to cache the authentication webhook's responses.",
                   Hook(kWebhook, &ApiConfig::Webhook::positive_ttl)),
      {"api-requestheader-username-headers", "X-Remote-User",
       "Headers in which a front proxy names the user.", false,
       GrowingList(Api(&ApiConfig::requestheader_username_headers))},
      {"api-requestheader-uid-headers", "X-Remote-Uid",
       "Headers in which a front proxy passes the user's UID.", false,
       GrowingList(Api(&ApiConfig::requestheader_uid_headers))},
      {"api-requestheader-group-headers", "X-Remote-Group",
       "Headers in which a front proxy passes the user's groups.", false,
       GrowingList(Api(&ApiConfig::requestheader_group_headers))},
      {"api-requestheader-extra-headers-prefix", "X-Remote-Extra-",
       "Prefixes of headers with the user's extras.", false,
       GrowingList(Api(&ApiConfig::requestheader_extra_headers_prefix))},
  };
}

std::vector<Flag> AuthorizationFlags() {
  constexpr auto kWebhook = &ApiConfig::authorization_webhook;
  return {
      {"api-authorization-mode", "",
       "Authorizers in order, of Node, RBAC, Webhook, AlwaysAllow and AlwaysDeny. RBAC alone means "
       "Node,RBAC, the default if any authentication is configured.",
       false, SetAuthorizationModes},
      {"api-authorization-config", "",
       "AuthorizationConfiguration file, instead of --api-authorization-mode.", false,
       Path(Api(&ApiConfig::authorization_config))},
      {"api-authorization-webhook-config-file", "", "Kubeconfig of the authorization webhook.",
       false, Path(Hook(kWebhook, &ApiConfig::Webhook::config_file))},
      {"api-authorization-webhook-version", "v1beta1",
       "Version of the SubjectAccessReviews that the authorization webhook gets: v1 or v1beta1.",
       false, OneOf(Hook(kWebhook, &ApiConfig::Webhook::version), {"v1", "v1beta1"})},
      DurationFlag("api-authorization-webhook-cache-authorized-ttl", "5m0s",
                   "Time to cache the requests that the authorization webhook allows.",
                   Hook(kWebhook, &ApiConfig::Webhook::positive_ttl)),
      DurationFlag("api-authorization-webhook-cache-unauthorized-ttl", "30s",
                   "Time to cache the requests that the authorization webhook does not allow.",
                   Hook(kWebhook, &ApiConfig::Webhook::negative_ttl)),
  };
}

std::vector<Flag> AdmissionFlags() {
  return {
      {"api-enable-admission-plugins", "",
       "Admission plugins to enable in addition to the default ones, comma-separated.", false,
       GrowingList(Api(&ApiConfig::enabled_admission_plugins))},
      {"api-disable-admission-plugins", "", "Admission plugins to disable, comma-separated.", false,
       GrowingList(Api(&ApiConfig::disabled_admission_plugins))},
      {"api-admission-control-config-file", "", "AdmissionConfiguration file.", false,
       Path(Api(&ApiConfig::admission_control_config_file))},
      {"api-allow-privileged", "true", "Allow privileged containers.", true,
       Truth(Api(&ApiConfig::allow_privileged))},
      {"api-default-not-ready-toleration-seconds", "300",
       "How long a pod stays on a node that is not ready.", false,
       Number(Api(&ApiConfig::default_not_ready_toleration_seconds), 0, INT32_MAX)},
      {"api-default-unreachable-toleration-seconds", "300",
       "Seconds for which a pod tolerates an unreachable node by default.", false,
       Number(Api(&ApiConfig::default_unreachable_toleration_seconds), 0, INT32_MAX)},
  };
}

std::vector<Flag> TokenFlags() {
  return {
      {"api-service-account-issuer", "https://kubernetes.default.svc.cluster.local",
       "Issuers of service account tokens, comma-separated. The first is used for new tokens; all "
       "are accepted.",
       false, GrowingList(Api(&ApiConfig::service_account_issuers))},
      {"api-service-account-signing-key-file", "",
       "Private key file for signing service account tokens (PEM, default: generated and rotated "
       "with --keyring).",
       false, Path(Api(&ApiConfig::service_account_signing_key_file))},
      {"api-service-account-key-file", "",
       "Additional key files for verifying service account tokens, comma-separated.", false,
       GrowingList(Api(&ApiConfig::service_account_key_files), DoubtOfPath)},
      {"api-service-account-jwks-uri", "",
       "JWKS URI in the service account issuer's discovery document (default: served by this API).",
       false, Text(Api(&ApiConfig::service_account_jwks_uri))},
      {"api-service-account-max-token-expiration", "0s",
       "Maximum lifetime of a service account token; 0: none, or one year with generated keys.",
       false, GoDuration(Api(&ApiConfig::service_account_max_token_expiration))},
      {"api-service-account-extend-token-expiration", "true",
       "Keep the token that is mounted into a pod valid for up to a year, while the pod exists.",
       true, Truth(Api(&ApiConfig::service_account_extend_token_expiration))},
      {"api-audiences", "",
       "Token audiences that this API accepts, comma-separated (default: the issuer).", false,
       GrowingList(Api(&ApiConfig::audiences))},
  };
}

absl::Status SetKubeletAddressTypes(Config& config, std::string_view value) {
  constexpr size_t kTypes = 5;
  std::vector<std::string>& types = config.api.kubelet_preferred_address_types;
  // kube-apiserver's default has every type, so a type that is added to it would never be tried.
  if (std::set(types.begin(), types.end()).size() == kTypes) types.clear();
  for (const std::string& type : SplitList(value)) {
    types.push_back(type);
    if (type != "InternalIP" && type != "ExternalIP" && type != "Hostname" &&
        type != "InternalDNS" && type != "ExternalDNS") {
      return absl::InvalidArgumentError(
          "expected InternalIP, ExternalIP, Hostname, InternalDNS or ExternalDNS");
    }
  }
  return absl::OkStatus();
}

std::vector<Flag> KubeletFlags() {
  return {
      {"api-kubelet-client-certificate", "",
       "Client certificate file for kubelet connections such as logs and exec (PEM, default: "
       "issued from --keyring).",
       false, Path(Api(&ApiConfig::kubelet_client_certificate))},
      {"api-kubelet-client-key", "", "Key file for --api-kubelet-client-certificate.", false,
       Path(Api(&ApiConfig::kubelet_client_key))},
      {"api-kubelet-certificate-authority", "",
       "CA bundle for verifying kubelet serving certificates (PEM, default: no verification).",
       false, Path(Api(&ApiConfig::kubelet_certificate_authority))},
      {"api-kubelet-preferred-address-types", "InternalIP,ExternalIP,Hostname",
       "Node address types for kubelet connections, in order of preference.", false,
       SetKubeletAddressTypes},
  };
}

std::vector<Flag> RetentionFlags() {
  const FlagField<absl::Duration> interval = [](Config& config) -> absl::Duration& {
    return config.api.etcd_compaction_interval.emplace();
  };
  return {
      DurationFlag("api-etcd-compaction-interval", "5m0s",
                   "Interval between compactions once the API is in use; 0: none. Any "
                   "auto-compaction setting "
                   "overrides it.",
                   interval),
      DurationFlag("api-event-ttl", "1h0m0s", "Retention time of Events; 0: unlimited.",
                   Api(&ApiConfig::event_ttl)),
  };
}

std::vector<Flag> EncryptionFlags() {
  return {
      {"api-encryption-provider-config", "", "EncryptionConfiguration file for encryption at rest.",
       false, Path(Api(&ApiConfig::encryption_provider_config))},
      {"api-encryption-provider-config-automatic-reload", "false",
       "Reload the encryption configuration when the file changes.", true,
       Truth(Api(&ApiConfig::encryption_provider_config_automatic_reload))},
  };
}

FlagField<int64_t> Rotation(int64_t LogRotation::*field) {
  return [field](Config& config) -> int64_t& { return config.api.audit_log_rotation.*field; };
}

template <typename T>
FlagField<T> AuditHook(T AuditWebhookConfig::*field) {
  return [field](Config& config) -> T& { return config.api.audit_webhook.*field; };
}

absl::Status SetAuditWebhookRate(Config& config, std::string_view value) {
  double& qps = config.api.audit_webhook.throttle_qps;
  if (absl::SimpleAtod(std::string(value), &qps) && qps >= 0) return absl::OkStatus();
  return absl::InvalidArgumentError("expected a positive number");
}

std::vector<Flag> AuditFlags() {
  return {
      {"api-audit-log-path", "",
       "Audit log file, with one JSON line per event; '-': standard output.", false,
       Path(Api(&ApiConfig::audit_log_path))},
      {"api-audit-policy-file", "",
       "Audit policy file (default: the metadata of writes, denied requests and Secret reads).",
       false, Path(Api(&ApiConfig::audit_policy_file))},
      {"api-audit-log-maxsize", "100", "Size in megabytes at which the audit log is rotated.",
       false, Number(Rotation(&LogRotation::max_megabytes), 1, 1 << 20)},
      {"api-audit-log-maxage", "0", "Days to keep rotated audit log files; 0: unlimited.", false,
       Number(Rotation(&LogRotation::max_age_days), 0, 36500)},
      {"api-audit-log-maxbackup", "0", "Number of rotated audit log files to keep; 0: unlimited.",
       false, Number(Rotation(&LogRotation::max_backups), 0, 1 << 20)},
      {"api-audit-webhook-config-file", "",
       "Kubeconfig file of a webhook that gets the audit events.", false,
       Path(Api(&ApiConfig::audit_webhook_config_file))},
      {"api-audit-webhook-mode", "batch",
       "batch, or blocking to send each event at once. Requests never wait.", false,
       OneOf(Api(&ApiConfig::audit_webhook_mode), {"batch", "blocking"})},
      {"api-audit-webhook-batch-buffer-size", "10000",
       "Audit events that may wait for the webhook; further ones are dropped.", false,
       Number(AuditHook(&AuditWebhookConfig::buffer_size), 0, INT32_MAX)},
      {"api-audit-webhook-batch-max-size", "400", "Audit events in one batch.", false,
       Number(AuditHook(&AuditWebhookConfig::batch_max_size), 0, INT32_MAX)},
      DurationFlag("api-audit-webhook-batch-max-wait", "30s",
                   "Time after which a batch is sent that is not full.",
                   AuditHook(&AuditWebhookConfig::batch_max_wait)),
      {"api-audit-webhook-batch-throttle-burst", "15",
       "Batches that may be sent at once after a pause.", false,
       Number(AuditHook(&AuditWebhookConfig::throttle_burst), 0, INT32_MAX)},
      {"api-audit-webhook-batch-throttle-enable", "true", "Limit the rate of batches.", true,
       Truth(AuditHook(&AuditWebhookConfig::throttles))},
      {"api-audit-webhook-batch-throttle-qps", "10", "Batches per second.", false,
       SetAuditWebhookRate},
      DurationFlag("api-audit-webhook-initial-backoff", "10s",
                   "Time before a failed batch is first sent again.",
                   AuditHook(&AuditWebhookConfig::initial_backoff)),
      {"api-audit-webhook-truncate-enabled", "false",
       "Drop the request and response bodies of large audit events.", true,
       Truth(AuditHook(&AuditWebhookConfig::truncates))},
      {"api-audit-webhook-truncate-max-batch-size", "10485760",
       "With truncation, the bytes in one batch.", false,
       ByteSize(Number(AuditHook(&AuditWebhookConfig::truncate_max_batch_bytes), 0, INT64_MAX))},
      {"api-audit-webhook-truncate-max-event-size", "102400",
       "With truncation, the bytes in one event.", false,
       ByteSize(Number(AuditHook(&AuditWebhookConfig::truncate_max_event_bytes), 0, INT64_MAX))},
  };
}

std::vector<Flag> OidcFlags() {
  return {
      {"api-oidc-issuer-url", "",
       "Issuer URL (https) of the OpenID Connect (OIDC) provider whose ID tokens are accepted.",
       false, Text(Oidc(&OidcConfig::issuer_url))},
      {"api-oidc-client-id", "", "OIDC client ID that tokens must be issued for.", false,
       Text(Oidc(&OidcConfig::client_id))},
      {"api-oidc-ca-file", "", "CA bundle for the OIDC provider (default: system roots).", false,
       Path(Oidc(&OidcConfig::ca_file))},
      {"api-oidc-username-claim", "sub", "OIDC claim to use as the username.", false,
       Text(Oidc(&OidcConfig::username_claim))},
      {"api-oidc-username-prefix", "",
       "Prefix for OIDC usernames; '-': none (default: the issuer URL and #, or none for the email "
       "claim).",
       false, Text(Oidc(&OidcConfig::username_prefix))},
      {"api-oidc-groups-claim", "", "OIDC claim to use as the user's groups.", false,
       Text(Oidc(&OidcConfig::groups_claim))},
      {"api-oidc-groups-prefix", "", "Prefix for OIDC group names.", false,
       Text(Oidc(&OidcConfig::groups_prefix))},
      {"api-oidc-required-claim", "",
       "Claims required in an ID token, as comma-separated claim=value pairs.", false,
       SetRequiredClaims},
      {"api-oidc-signing-algs", "RS256",
       "Accepted signing algorithms for ID tokens, comma-separated.", false,
       GrowingList(Api(&ApiConfig::oidc_signing_algs))},
  };
}

FlagSetter Recorded(std::string_view name, FlagSetter set) {
  if (name.starts_with("api-") && name != "api-audiences") name.remove_prefix(4);
  return [name, set = std::move(set)](Config& config, std::string_view value) {
    std::string& given = config.api.given_flags[std::string(name)];
    given.append(given.empty() ? "" : " ").append(value);
    return set(config, value);
  };
}

}  // namespace

std::vector<Flag> ApiFlags() {
  std::vector<Flag> all;
  for (std::vector<Flag> rows :
       {AccessFlags(), ServingFlags(), AuthenticationFlags(), TokenFlags(), OidcFlags(),
        AuthorizationFlags(), AdmissionFlags(), KubeletFlags(), RetentionFlags(), EncryptionFlags(),
        AuditFlags()}) {
    for (Flag& row : rows) {
      row.set = Recorded(row.name, std::move(row.set));
      all.push_back(std::move(row));
    }
  }
  return all;
}

}  // namespace pintle::server
