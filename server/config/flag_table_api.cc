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
    return absl::InvalidArgumentError("want RBAC, Node,RBAC or AlwaysAllow");
  }
  config.api.authorization_mode = std::string(value);
  return absl::OkStatus();
}

// claim=value, comma separated.
absl::Status SetRequiredClaims(Config& config, std::string_view value) {
  for (const std::string& pair : SplitList(value)) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos || equals == 0) {
      return absl::InvalidArgumentError(absl::StrCat("'", pair, "' is not claim=value"));
    }
    config.api.oidc.required_claims[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  return absl::OkStatus();
}

std::vector<Flag> AccessFlags() {
  return {
      {"api-listen-url", "",
       "Where to serve the Kubernetes API. Beyond loopback it needs TLS and to know its users.",
       false, Urls(&Config::api_listen_urls)},
      {"api-advertise-address", "", "The address under which the API is reached from elsewhere.",
       false, Text(Api(&ApiConfig::advertise_address))},
      {"api-insecure", "false",
       "Serve the API beyond loopback as it is, also without TLS and to everybody.", true,
       Truth(Api(&ApiConfig::insecure))},
      {"api-tls-cert-file", "",
       "The certificate that the API's users see, in PEM; default: --cert-file.", false,
       Text(Tls(&net::TlsOptions::cert_file))},
      {"api-tls-private-key-file", "", "Its private key.", false,
       Text(Tls(&net::TlsOptions::key_file))},
      {"api-client-ca-file", "", "Whose certificates say who the API's users are, in PEM.", false,
       Text(Tls(&net::TlsOptions::trusted_ca_file))},
      {"api-proxy-client-cert-file", "",
       "The certificate that servers behind APIService objects see, in PEM.", false,
       Text(Api(&ApiConfig::proxy_client_cert_file))},
      {"api-proxy-client-key-file", "", "Its private key.", false,
       Text(Api(&ApiConfig::proxy_client_key_file))},
      {"api-requestheader-client-ca-file", "",
       "Whose certificate that is; those servers are told by a ConfigMap.", false,
       Text(Api(&ApiConfig::requestheader_client_ca_file))},
      {"api-requestheader-allowed-names", "", "Common names that it may have; default: any.", false,
       List(Api(&ApiConfig::requestheader_allowed_names))},
      {"api-authorization-mode", "",
       "RBAC, Node,RBAC or AlwaysAllow; default: Node,RBAC as soon as a flag says who users are.",
       false, SetAuthorizationMode},
      {"api-anonymous-auth", "true", "Who shows nothing is the user system:anonymous.", true,
       Truth(Api(&ApiConfig::anonymous_auth))},
      {"api-token-auth-file", "", "Tokens of users: lines of token,user,uid,\"group1,group2\".",
       false, Text(Api(&ApiConfig::token_auth_file))},
      {"api-enable-bootstrap-token-auth", "true",
       "Accept the bootstrap tokens in kube-system's Secrets, which kubeadm join uses.", true,
       Truth(Api(&ApiConfig::enable_bootstrap_token_auth))},
      {"api-enable-admission-plugins", "",
       "Admission plug-ins to use besides those that are on by default, comma separated.", false,
       List(Api(&ApiConfig::enabled_admission_plugins))},
      {"api-disable-admission-plugins", "", "Admission plug-ins to do without.", false,
       List(Api(&ApiConfig::disabled_admission_plugins))},
  };
}

std::vector<Flag> TokenFlags() {
  return {
      {"api-service-account-issuer", "https://kubernetes.default.svc.cluster.local",
       "Who service accounts' tokens say made them; more, comma separated, are believed.", false,
       List(Api(&ApiConfig::service_account_issuers))},
      {"api-service-account-signing-key-file", "",
       "The private key for new tokens, in PEM; default: made and renewed with --keyring.", false,
       Text(Api(&ApiConfig::service_account_signing_key_file))},
      {"api-service-account-key-file", "",
       "Further keys, comma separated, that service accounts' tokens may be signed with.", false,
       List(Api(&ApiConfig::service_account_key_files))},
      {"api-service-account-jwks-uri", "", "Where others find these keys; default: at this API.",
       false, Text(Api(&ApiConfig::service_account_jwks_uri))},
      {"api-service-account-max-token-expiration",
       "0s",
       "How long a token lives at most; 0: a year.",
       false,
       GoDuration(Api(&ApiConfig::service_account_max_token_expiration)),
       {},
       true},
      {"api-service-account-extend-token-expiration", "true",
       "Keep the token that is mounted into a pod valid for up to a year, while the pod exists.",
       true, Truth(Api(&ApiConfig::service_account_extend_token_expiration))},
      {"api-audiences", "",
       "Audiences of tokens that mean this API, comma separated; default: the issuer.", false,
       List(Api(&ApiConfig::audiences))},
  };
}

absl::Status SetKubeletAddressTypes(Config& config, std::string_view value) {
  config.api.kubelet_preferred_address_types = SplitList(value);
  for (const std::string& type : config.api.kubelet_preferred_address_types) {
    if (type != "InternalIP" && type != "ExternalIP" && type != "Hostname" &&
        type != "InternalDNS" && type != "ExternalDNS") {
      return absl::InvalidArgumentError(
          "want InternalIP, ExternalIP, Hostname, InternalDNS or ExternalDNS");
    }
  }
  return absl::OkStatus();
}

std::vector<Flag> KubeletFlags() {
  return {
      {"api-kubelet-client-certificate", "",
       "Client certificate for kubelets (logs, exec), in PEM; default: issued from --keyring.",
       false, Text(Api(&ApiConfig::kubelet_client_certificate))},
      {"api-kubelet-client-key", "", "Its private key.", false,
       Text(Api(&ApiConfig::kubelet_client_key))},
      {"api-kubelet-certificate-authority", "",
       "CA of the kubelets' serving certificates, in PEM; default: they are not verified.", false,
       Text(Api(&ApiConfig::kubelet_certificate_authority))},
      {"api-kubelet-preferred-address-types", "InternalIP,ExternalIP,Hostname",
       "Types of node address to reach a kubelet at, in order of preference.", false,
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
      {"api-encryption-provider-config", "",
       "Which kinds are stored encrypted, and how: a file of kind EncryptionConfiguration.", false,
       Text(Api(&ApiConfig::encryption_provider_config))},
      {"api-encryption-provider-config-automatic-reload", "false",
       "Take that file in again when it changes.", true,
       Truth(Api(&ApiConfig::encryption_provider_config_automatic_reload))},
  };
}

FlagField<int64_t> Rotation(int64_t LogRotation::*field) {
  return [field](Config& config) -> int64_t& { return config.api.audit_log_rotation.*field; };
}

std::vector<Flag> AuditFlags() {
  return {
      {"api-audit-log-path", "",
       "Where to write who changed what through the API, a line of JSON each; '-': to stdout.",
       false, Text(Api(&ApiConfig::audit_log_path))},
      {"api-audit-log-maxsize", "100", "Megabytes of one file.", false,
       Number(Rotation(&LogRotation::max_megabytes), 1, 1 << 20)},
      {"api-audit-log-maxage", "0", "Days that full files are kept; 0: for ever.", false,
       Number(Rotation(&LogRotation::max_age_days), 0, 36500)},
      {"api-audit-log-maxbackup", "0", "How many full files are kept; 0: all.", false,
       Number(Rotation(&LogRotation::max_backups), 0, 1 << 20)},
  };
}

std::vector<Flag> OidcFlags() {
  using kube::OidcOptions;
  return {
      {"api-oidc-issuer-url", "", "An OpenID Connect provider whose ID tokens are taken (https).",
       false, Text(Oidc(&OidcOptions::issuer_url))},
      {"api-oidc-client-id", "", "Whom its tokens must be for.", false,
       Text(Oidc(&OidcOptions::client_id))},
      {"api-oidc-ca-file", "", "Who vouches for the provider; default: the machine's authorities.",
       false, Text(Oidc(&OidcOptions::ca_file))},
      {"api-oidc-username-claim", "sub", "The claim that is the user's name.", false,
       Text(Oidc(&OidcOptions::username_claim))},
      {"api-oidc-username-prefix", "",
       "What stands before names; '-' for nothing; default: the issuer and #, but not for email.",
       false, Text(Oidc(&OidcOptions::username_prefix))},
      {"api-oidc-groups-claim", "", "The claim that names the user's groups.", false,
       Text(Oidc(&OidcOptions::groups_claim))},
      {"api-oidc-groups-prefix", "", "What stands before groups.", false,
       Text(Oidc(&OidcOptions::groups_prefix))},
      {"api-oidc-required-claim", "", "claim=value, comma separated: what a token must say.", false,
       SetRequiredClaims},
      {"api-oidc-signing-algs", "RS256", "Algorithms of its tokens, comma separated.", false,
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
