// The rows of the Kubernetes API's flags: kube-apiserver's, with api- in front.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/config/flags.h"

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
FlagField<T> Oidc(T kube::OidcOptions::*field) {
  return [field](Config& config) -> T& { return config.api.oidc.*field; };
}

absl::Status SetAuthorizationMode(Config& config, std::string_view value) {
  if (value != "AlwaysAllow" && value != "RBAC" && value != "Node,RBAC") {
    return absl::InvalidArgumentError("expected RBAC, Node,RBAC or AlwaysAllow");
  }
  config.api.authorization_mode = std::string(value);
  return absl::OkStatus();
}

// claim=value, comma separated.
absl::Status SetRequiredClaims(Config& config, std::string_view value) {
  for (const std::string& pair : SplitList(value)) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos || equals == 0) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", pair, "' is not of the form claim=value"));
    }
    config.api.oidc.required_claims[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  return absl::OkStatus();
}

std::vector<Flag> AccessFlags() {
  return {
      {"api-listen-url", "",
       "URL to serve the Kubernetes API on. A non-loopback address requires TLS and "
       "authentication.",
       false, Urls(&Config::api_listen_urls)},
      {"api-advertise-address", "", "Address at which other machines reach the API.", false,
       Text(Api(&ApiConfig::advertise_address))},
      {"api-insecure", "false",
       "Allow serving the API on a non-loopback address without TLS or authentication.", true,
       Truth(Api(&ApiConfig::insecure))},
      {"api-tls-cert-file", "", "Server certificate file for the API (PEM, default: --cert-file).",
       false, Text(Tls(&net::TlsOptions::cert_file))},
      {"api-tls-private-key-file", "", "Key file for --api-tls-cert-file.", false,
       Text(Tls(&net::TlsOptions::key_file))},
      {"api-client-ca-file", "", "CA bundle for authenticating API clients by certificate (PEM).",
       false, Text(Tls(&net::TlsOptions::trusted_ca_file))},
      {"api-proxy-client-cert-file", "",
       "Client certificate file for requests to aggregated API servers (PEM).", false,
       Text(Api(&ApiConfig::proxy_client_cert_file))},
      {"api-proxy-client-key-file", "", "Key file for --api-proxy-client-cert-file.", false,
       Text(Api(&ApiConfig::proxy_client_key_file))},
      {"api-requestheader-client-ca-file", "",
       "CA bundle for the proxy client certificate; published to aggregated API servers in a "
       "ConfigMap.",
       false, Text(Api(&ApiConfig::requestheader_client_ca_file))},
      {"api-requestheader-allowed-names", "",
       "Common names allowed in the proxy client certificate (default: any).", false,
       List(Api(&ApiConfig::requestheader_allowed_names))},
      {"api-authorization-mode", "",
       "Authorization mode: RBAC, Node,RBAC or AlwaysAllow (default: Node,RBAC if any "
       "authentication is configured).",
       false, SetAuthorizationMode},
      {"api-anonymous-auth", "true", "Treat requests without credentials as system:anonymous.",
       true, Truth(Api(&ApiConfig::anonymous_auth))},
      {"api-token-auth-file", "",
       "Static token file, with lines of the form token,user,uid,\"group1,group2\".", false,
       Text(Api(&ApiConfig::token_auth_file))},
      {"api-enable-bootstrap-token-auth", "true",
       "Accept the bootstrap tokens in kube-system's Secrets, which kubeadm join uses.", true,
       Truth(Api(&ApiConfig::enable_bootstrap_token_auth))},
      {"api-enable-admission-plugins", "",
       "Admission plugins to enable in addition to the default ones, comma-separated.", false,
       List(Api(&ApiConfig::enabled_admission_plugins))},
      {"api-disable-admission-plugins", "", "Admission plugins to disable, comma-separated.", false,
       List(Api(&ApiConfig::disabled_admission_plugins))},
  };
}

std::vector<Flag> TokenFlags() {
  return {
      {"api-service-account-issuer", "https://kubernetes.default.svc.cluster.local",
       "Issuers of service account tokens, comma-separated. The first is used for new tokens; all "
       "are accepted.",
       false, List(Api(&ApiConfig::service_account_issuers))},
      {"api-service-account-signing-key-file", "",
       "Private key file for signing service account tokens (PEM, default: generated and rotated "
       "with --keyring).",
       false, Text(Api(&ApiConfig::service_account_signing_key_file))},
      {"api-service-account-key-file", "",
       "Additional key files for verifying service account tokens, comma-separated.", false,
       List(Api(&ApiConfig::service_account_key_files))},
      {"api-service-account-jwks-uri", "",
       "JWKS URI in the service account issuer's discovery document (default: served by this API).",
       false, Text(Api(&ApiConfig::service_account_jwks_uri))},
      {"api-service-account-max-token-expiration",
       "0s",
       "Maximum lifetime of a service account token; 0: one year.",
       false,
       GoDuration(Api(&ApiConfig::service_account_max_token_expiration)),
       {},
       true},
      {"api-service-account-extend-token-expiration", "true",
       "Keep the token that is mounted into a pod valid for up to a year, while the pod exists.",
       true, Truth(Api(&ApiConfig::service_account_extend_token_expiration))},
      {"api-audiences", "",
       "Token audiences that this API accepts, comma-separated (default: the issuer).", false,
       List(Api(&ApiConfig::audiences))},
  };
}

absl::Status SetKubeletAddressTypes(Config& config, std::string_view value) {
  config.api.kubelet_preferred_address_types = SplitList(value);
  for (const std::string& type : config.api.kubelet_preferred_address_types) {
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
       false, Text(Api(&ApiConfig::kubelet_client_certificate))},
      {"api-kubelet-client-key", "", "Key file for --api-kubelet-client-certificate.", false,
       Text(Api(&ApiConfig::kubelet_client_key))},
      {"api-kubelet-certificate-authority", "",
       "CA bundle for verifying kubelet serving certificates (PEM, default: no verification).",
       false, Text(Api(&ApiConfig::kubelet_certificate_authority))},
      {"api-kubelet-preferred-address-types", "InternalIP,ExternalIP,Hostname",
       "Node address types for kubelet connections, in order of preference.", false,
       SetKubeletAddressTypes},
  };
}

FlagSetter NonNegativeDuration(FlagField<absl::Duration> field) {
  return [set = GoDuration(std::move(field))](Config& config, std::string_view value) {
    return value.starts_with('-') ? absl::InvalidArgumentError("must not be negative")
                                  : set(config, value);
  };
}

std::vector<Flag> RetentionFlags() {
  const FlagField<absl::Duration> interval = [](Config& config) -> absl::Duration& {
    return config.api.etcd_compaction_interval.emplace();
  };
  return {
      {"api-etcd-compaction-interval",
       "5m0s",
       "Interval between compactions once the API is in use; 0: none. Any auto-compaction setting "
       "overrides it.",
       false,
       NonNegativeDuration(interval),
       {},
       true},
      {"api-event-ttl",
       "1h0m0s",
       "Retention time of Events; 0: unlimited.",
       false,
       NonNegativeDuration(Api(&ApiConfig::event_ttl)),
       {},
       true},
  };
}

std::vector<Flag> EncryptionFlags() {
  return {
      {"api-encryption-provider-config", "", "EncryptionConfiguration file for encryption at rest.",
       false, Text(Api(&ApiConfig::encryption_provider_config))},
      {"api-encryption-provider-config-automatic-reload", "false",
       "Reload the encryption configuration when the file changes.", true,
       Truth(Api(&ApiConfig::encryption_provider_config_automatic_reload))},
  };
}

FlagField<int64_t> Rotation(int64_t LogRotation::*field) {
  return [field](Config& config) -> int64_t& { return config.api.audit_log_rotation.*field; };
}

std::vector<Flag> AuditFlags() {
  return {
      {"api-audit-log-path", "",
       "Audit log file, with one JSON line per API write, denied request and Secret read; '-': "
       "standard output.",
       false, Text(Api(&ApiConfig::audit_log_path))},
      {"api-audit-log-maxsize", "100", "Size in megabytes at which the audit log is rotated.",
       false, Number(Rotation(&LogRotation::max_megabytes), 1, 1 << 20)},
      {"api-audit-log-maxage", "0", "Days to keep rotated audit log files; 0: unlimited.", false,
       Number(Rotation(&LogRotation::max_age_days), 0, 36500)},
      {"api-audit-log-maxbackup", "0", "Number of rotated audit log files to keep; 0: unlimited.",
       false, Number(Rotation(&LogRotation::max_backups), 0, 1 << 20)},
  };
}

std::vector<Flag> OidcFlags() {
  using kube::OidcOptions;
  return {
      {"api-oidc-issuer-url", "",
       "Issuer URL (https) of the OpenID Connect (OIDC) provider whose ID tokens are accepted.",
       false, Text(Oidc(&OidcOptions::issuer_url))},
      {"api-oidc-client-id", "", "OIDC client ID that tokens must be issued for.", false,
       Text(Oidc(&OidcOptions::client_id))},
      {"api-oidc-ca-file", "", "CA bundle for the OIDC provider (default: system roots).", false,
       Text(Oidc(&OidcOptions::ca_file))},
      {"api-oidc-username-claim", "sub", "OIDC claim to use as the username.", false,
       Text(Oidc(&OidcOptions::username_claim))},
      {"api-oidc-username-prefix", "",
       "Prefix for OIDC usernames; '-': none (default: the issuer URL and #, or none for the email "
       "claim).",
       false, Text(Oidc(&OidcOptions::username_prefix))},
      {"api-oidc-groups-claim", "", "OIDC claim to use as the user's groups.", false,
       Text(Oidc(&OidcOptions::groups_claim))},
      {"api-oidc-groups-prefix", "", "Prefix for OIDC group names.", false,
       Text(Oidc(&OidcOptions::groups_prefix))},
      {"api-oidc-required-claim", "",
       "Claims required in an ID token, as comma-separated claim=value pairs.", false,
       SetRequiredClaims},
      {"api-oidc-signing-algs", "RS256",
       "Accepted signing algorithms for ID tokens, comma-separated.", false,
       List(Oidc(&OidcOptions::signing_algorithms))},
  };
}

}  // namespace

std::vector<Flag> ApiFlags() {
  std::vector<Flag> all;
  for (std::vector<Flag> rows : {AccessFlags(), TokenFlags(), OidcFlags(), KubeletFlags(),
                                 RetentionFlags(), EncryptionFlags(), AuditFlags()}) {
    for (Flag& row : rows) all.push_back(std::move(row));
  }
  return all;
}

}  // namespace pintle::server
