#include "server/process/api/api_options.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/crypto/public_keys.h"
#include "base/error_list.h"
#include "base/line_ends.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "net/io/listen.h"
#include "server/kube/allocator/service_ranges.h"
#include "server/kube/audit/audit_policy.h"
#include "server/kube/authentication/static_tokens.h"
#include "server/kube/request/runtime_config.h"
#include "server/process/api/api_access.h"
#include "server/process/config/api_urls.h"
#include "server/process/config/default_host.h"
#include "server/process/config/flag_setters.h"
#include "server/process/keyring/keyring.h"
#include "server/process/logging/logging.h"
#include "server/process/startup/keyring_certificates.h"

namespace pintle::server {
namespace {

absl::StatusOr<std::string> ReadFile(const char* flag, const std::string& path) {
  if (path.empty()) return std::string();
  absl::StatusOr<std::string> text = base::ReadSmallFile(path);
  PINTLE_RETURN_IF_ERROR(OfFlag(flag, path, text.status()));
  return text;
}

// Clients get it from a ConfigMap, and their PEM readers need line feeds.
absl::StatusOr<std::string> ReadCaBundle(const char* flag, const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(const std::string text, ReadFile(flag, path));
  return base::NormalizeLineEnds(text);
}

// Key and token files are checked here, where an error can name them.
absl::StatusOr<std::string> ReadKeyFile(const char* flag, const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(std::string text, ReadFile(flag, path));
  if (!path.empty())
    PINTLE_RETURN_IF_ERROR(OfFlag(flag, path, crypto::ReadPublicKeys(text).status()));
  return text;
}

absl::StatusOr<std::string> ReadTokenFile(const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(std::string text, ReadFile("token-auth-file", path));
  PINTLE_RETURN_IF_ERROR(OfFlag("token-auth-file", path, kube::StaticTokens::Parse(text).status()));
  return text;
}

// So that the other files are still read after an error.
template <typename Value>
Value ValueOrNoteError(absl::StatusOr<Value> result, absl::Status& errors) {
  base::AddErrors(errors, result.status());
  return result.ok() ? *std::move(result) : Value();
}

absl::StatusOr<kube::ServiceAccountOptions> AccountsOf(const Config& config) {
  const ApiConfig& api = config.api;
  kube::ServiceAccountOptions options;
  if (!api.service_account_issuers.empty()) options.issuers = api.service_account_issuers;
  options.audiences = api.audiences;
  options.extends_pod_tokens = api.service_account_extend_token_expiration;
  options.key_set_uri = api.service_account_jwks_uri;
  if (api.service_account_max_token_expiration > absl::ZeroDuration()) {
    options.longest = api.service_account_max_token_expiration;
  } else if (!api.service_account_signing_key_file.empty()) {
    options.longest = absl::InfiniteDuration();  // only generated keys are ever dropped
  }
  absl::Status errors;
  options.signing_key = ValueOrNoteError(
      ReadKeyFile("service-account-signing-key-file", api.service_account_signing_key_file),
      errors);
  for (const std::string& path : api.service_account_key_files)
    options.keys.push_back(ValueOrNoteError(ReadKeyFile("service-account-key-file", path), errors));
  PINTLE_RETURN_IF_ERROR(errors);
  if (!config.keyring.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring own, keyring::ReadKeyring(config.keyring));
    for (const keyring::Secrets* secrets : own.trusted()) {
      options.sealing_keys.push_back(secrets->sealing_key);
      options.secret_token_keys.push_back(secrets->kubernetes_authority.certificate);
    }
  }
  return options;
}

kube::KubeletOptions KubeletOptionsOf(const ApiConfig& api) {
  kube::KubeletOptions options{.client_cert_file = api.kubelet_client_certificate,
                               .client_key_file = api.kubelet_client_key,
                               .ca_file = api.kubelet_certificate_authority};
  if (!api.kubelet_preferred_address_types.empty()) {
    options.address_types = api.kubelet_preferred_address_types;
  }
  return options;
}

bool IsEverywhere(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

// Endpoints want an address, not a name.
std::string AdvertisedHost(const Config& config, const Url& url) {
  const std::string& given = config.api.advertise_address;
  if (!given.empty() && !IsEverywhere(given)) return given;
  if (url.host == "localhost") return "127.0.0.1";
  if (!IsEverywhere(url.host)) return url.host;
  const auto address = std::ranges::find_if(config.own_hosts, net::IsAddressToListenOn);
  if (address != config.own_hosts.end()) return *address;
  const std::string host = DefaultHost();
  return host.empty() ? "127.0.0.1" : host;
}

kube::CompactionOptions ApiCompactionOf(const Config& config) {
  const std::optional<absl::Duration>& interval = config.api.etcd_compaction_interval;
  if (config.auto_compaction_is_explicit) {
    Log(interval > absl::ZeroDuration() ? spdlog::level::warn : spdlog::level::info,
        "--auto-compaction-* overrides --api-etcd-compaction-interval",
        {{"auto-compaction-retention", config.auto_compaction_retention}});
    return {.interval = absl::ZeroDuration()};
  }
  if (!interval) return {};
  return {.interval = *interval, .is_explicit = true};
}

absl::StatusOr<kube::PublishedCas> ReadPublishedCas(const ApiConfig& api) {
  kube::PublishedCas cas{.keeps_others = api.is_from_kube_apiserver};
  PINTLE_ASSIGN_OR_RETURN(cas.clients, ReadCaBundle("client-ca-file", api.tls.trusted_ca_file));
  PINTLE_ASSIGN_OR_RETURN(
      cas.proxies, ReadCaBundle("requestheader-client-ca-file", api.requestheader_client_ca_file));
  return cas;
}

// A file that is being written, or that the listener rejects, must not reach other servers.
absl::Status RepublishCas(const ApiConfig& api, kube::KubeFace& face) {
  PINTLE_ASSIGN_OR_RETURN(kube::PublishedCas cas, ReadPublishedCas(api));
  for (const std::string& path : {api.tls.trusted_ca_file, api.requestheader_client_ca_file}) {
    net::TlsOptions bundle;
    bundle.trusted_ca_file = path;
    PINTLE_RETURN_IF_ERROR(net::TlsPolicy::Create(std::move(bundle), [](auto, auto) {}).status());
  }
  face.Publish(std::move(cas));
  return absl::OkStatus();
}

}  // namespace

void AddApiFiles(const Config& config, const std::unique_ptr<kube::KubeFace>& face,
                 Reloader& reloader) {
  const ApiConfig& api = config.api;
  reloader.Add(
      "the authentication configuration", api.authentication_config,
      [api, &face] {
        kube::AuthenticationOptions options;
        if (!api.service_account_issuers.empty())
          options.service_accounts.issuers = api.service_account_issuers;
        PINTLE_RETURN_IF_ERROR(SetAuthentication(api, face->egress(), options));
        return face->ReloadAuthentication(options);
      },
      "authentication");
  reloader.Add(
      "the authorization configuration", api.authorization_config,
      [api, &face] {
        const auto chain = ReadAuthorizers(api, face->egress());
        return chain.ok() ? face->ReloadAuthorizers(*chain) : chain.status();
      },
      "authorization");
  for (const std::string& path : {api.tls.trusted_ca_file, api.requestheader_client_ca_file})
    reloader.Add("a CA for extension servers", path,
                 [api, &face] { return RepublishCas(api, *face); });
}

absl::Status SetKubeOptions(const Config& config, kube::KubeOptions& options) {
  options.is_implied = HasImpliedApi(config);
  options.warns_of_missing_controllers = config.api.expects_controllers;
  options.webhook_start_wait = config.api.webhook_start_wait;
  options.service_cluster_ip_range = config.service_cluster_ip_range;
  options.service_range_is_explicit = config.service_range_is_explicit;
  options.service_node_port_range = config.service_node_port_range;
  const Url& url = config.api_listen_urls.front();
  options.advertised_address = absl::StrCat(AdvertisedHost(config, url), ":", url.port);
  options.secure = url.tls();
  options.compaction = ApiCompactionOf(config);
  options.event_ttl = config.api.event_ttl;
  options.kubelet = KubeletOptionsOf(config.api);
  options.runtime_config = config.api.runtime_config;
  options.request_timeout = config.api.request_timeout;
  options.flow.uses_priorities = config.api.enable_priority_and_fairness;
  options.flow.seats = std::min<int64_t>(
      config.api.max_requests_inflight + config.api.max_mutating_requests_inflight, INT32_MAX);
  // As kube-apiserver: pods could not reach it there.
  const bool is_unreachable =
      config.api.is_from_kube_apiserver && (options.advertised_address.starts_with("127.") ||
                                            options.advertised_address.starts_with("::1:"));
  options.publishes_endpoint = config.api.endpoint_reconciler_type != "none" && !is_unreachable;
  options.compresses_responses = config.api.compresses_responses;
  options.routes_to_endpoints = config.api.enable_aggregator_routing;
  options.flags = config.api.given_flags;
  absl::Status errors;
  options.authentication.service_accounts = ValueOrNoteError(AccountsOf(config), errors);
  options.authentication.static_tokens =
      ValueOrNoteError(ReadTokenFile(config.api.token_auth_file), errors);
  options.proxy_client_cert_file = config.api.proxy_client_cert_file;
  options.proxy_client_key_file = config.api.proxy_client_key_file;
  options.published_cas = ValueOrNoteError(ReadPublishedCas(config.api), errors);
  base::AddErrors(errors, SetAccessOptions(config, options));
  return errors;
}

absl::StatusOr<kube::KubeOptions> KubeOptionsOf(const Config& config) {
  kube::KubeOptions options;
  PINTLE_RETURN_IF_ERROR(SetKubeOptions(config, options));
  return options;
}

std::vector<std::string> AllWarningsOf(const Config& config) {
  std::vector<std::string> warnings = config.warnings;
  // An error in these settings stops the API's start, which reports it.
  if (!config.api.runtime_config.empty())
    kube::ServedResources(config.api.runtime_config, &warnings).IgnoreError();
  return warnings;
}

absl::Status CheckApiServerFlag(const std::string& name, const std::string& value) {
  if (name == "runtime-config") return kube::ServedResources(SplitList(value)).status();
  if (name == "audit-policy-file" && !value.empty()) return kube::AuditPolicy::Read(value).status();
  return absl::OkStatus();
}

absl::StatusOr<std::string> ApiServiceAddressOf(const Config& config) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<kube::IpPrefix> ranges,
                          kube::ParseServiceRanges(config.service_cluster_ip_range));
  return kube::AddressAt(ranges.front(), 0).ToString();
}

absl::Status KeepCertificates(const Config& config) {
  if (config.keyring.empty()) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const std::string service_address, ApiServiceAddressOf(config));
  return KeepKeyringCertificates(config, service_address);
}

}  // namespace pintle::server
