#include "server/process/api/api_access.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/crypto/pem_certificates.h"
#include "base/error_list.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/audit/audit_webhook.h"
#include "server/kube/authentication/authentication_config.h"
#include "server/kube/webhook/kubeconfig.h"
#include "server/process/api/audit_file.h"
#include "server/process/config/api_urls.h"

namespace pintle::server {
namespace {

absl::Status Excludes(const char* flag, const char* others) {
  return absl::FailedPreconditionError(
      absl::StrCat("--api-", flag, " cannot be used with --api-", others));
}

absl::StatusOr<kube::Callee> CalleeOf(const ApiConfig& api, const kube::EgressSelector& egress,
                                      const char* flag, const std::string& path) {
  absl::StatusOr<kube::Callee> callee = kube::ReadWebhookKubeconfig({path, api.host_paths});
  PINTLE_RETURN_IF_ERROR(OfFlag(flag, path, callee.status()));
  callee->proxy = egress.control_plane;
  return callee;
}

absl::StatusOr<kube::ReviewWebhookOptions> WebhookOf(const ApiConfig& api,
                                                     const kube::EgressSelector& egress,
                                                     const char* flag,
                                                     const ApiConfig::Webhook& webhook) {
  PINTLE_ASSIGN_OR_RETURN(kube::Callee callee, CalleeOf(api, egress, flag, webhook.config_file));
  return kube::ReviewWebhookOptions{.callee = std::move(callee),
                                    .version = webhook.version,
                                    .positive_ttl = webhook.positive_ttl,
                                    .negative_ttl = webhook.negative_ttl};
}

absl::Status SetAuthorization(const Config& config, kube::KubeOptions& options) {
  const ApiConfig& api = config.api;
  std::vector<std::string> modes = api.authorization_modes;
  const bool has_webhook = std::ranges::count(modes, "Webhook") > 0;
  if (has_webhook == api.authorization_webhook.config_file.empty())
    return absl::FailedPreconditionError(
        "--api-authorization-mode=Webhook and --api-authorization-webhook-config-file need each "
        "other");
  if (!api.authorization_config.empty()) {
    if (!modes.empty()) return Excludes("authorization-config", "authorization-mode");
    auto chain = ReadAuthorizers(api, options.egress);
    PINTLE_RETURN_IF_ERROR(
        OfFlag("authorization-config", api.authorization_config, chain.status()));
    options.authorizers = *std::move(chain);
  } else if (modes.empty() ? !KnowsUsers(config) : !has_webhook && HasAlwaysAllowMode(api)) {
    return absl::OkStatus();
  } else if (!modes.empty() &&
             (api.has_kube_apiserver_flags || modes != std::vector<std::string>{"RBAC"})) {
    options.authorizers.clear();
    for (const std::string& mode : modes) {
      options.authorizers.push_back({*kube::ParseAuthorizerType(mode)});
      if (mode != "Webhook") continue;
      PINTLE_ASSIGN_OR_RETURN(options.authorizers.back().webhook,
                              WebhookOf(api, options.egress, "authorization-webhook-config-file",
                                        api.authorization_webhook));
    }
  }
  options.authorization = kube::Authorization::kRbac;
  return absl::OkStatus();
}

// Either configuration file can combine the two, and CheckApiUrls reads no files.
absl::Status CheckAnonymousAccess(const Config& config, const kube::KubeOptions& options) {
  using Type = kube::AuthorizerOptions::Type;
  const ApiConfig& api = config.api;
  const bool allows_all =
      HasAlwaysAllowMode(api) || std::ranges::count(options.authorizers, Type::kAlwaysAllow,
                                                    &kube::AuthorizerOptions::type) > 0;
  if (!allows_all || api.insecure || std::ranges::all_of(config.api_listen_urls, IsLoopback) ||
      !options.authentication.AllowsAnonymous("/api"))
    return absl::OkStatus();
  const absl::Status open = base::WithAdvice(
      absl::FailedPreconditionError("AlwaysAllow would give anonymous requests full access"),
      "remove that authorizer, or turn off anonymous access");
  return api.authorization_config.empty()
             ? OfFlag("authentication-config", api.authentication_config, open)
             : OfFlag("authorization-config", api.authorization_config, open);
}

absl::Status SetAdmission(const ApiConfig& api, kube::KubeOptions& options) {
  std::vector<std::string>& enabled = options.enabled_admission_plugins =
      api.enabled_admission_plugins;
  std::vector<std::string>& disabled = options.disabled_admission_plugins =
      api.disabled_admission_plugins;
  for (const auto& [name, is_on] : api.admission_defaults) {
    if (std::ranges::count(enabled, name) + std::ranges::count(disabled, name) == 0)
      (is_on ? enabled : disabled).push_back(name);
  }
  if (options.authorization == kube::Authorization::kRbac &&
      std::ranges::count(options.authorizers, kube::AuthorizerOptions::Type::kNode,
                         &kube::AuthorizerOptions::type) > 0 &&
      std::ranges::count(disabled, "NodeRestriction") > 0)
    base::LogWarning(
        "the admission plugin NodeRestriction is off, so any node can change other Nodes and their "
        "pods");
  options.admission.allows_privileged = api.allow_privileged;
  options.admission.not_ready_toleration_seconds = api.default_not_ready_toleration_seconds;
  options.admission.unreachable_toleration_seconds = api.default_unreachable_toleration_seconds;
  const std::string& path = api.admission_control_config_file;
  if (path.empty()) return absl::OkStatus();
  const auto is_on = [&](const std::string& name) {
    return std::ranges::count(disabled, name) == 0 &&
           (std::ranges::count(enabled, name) > 0 || kube::IsPluginOnByDefault(name));
  };
  return OfFlag("admission-control-config-file", path,
                kube::ReadAdmissionConfig({path, api.host_paths}, is_on, options.admission));
}

absl::Status SetAuditPolicy(const ApiConfig& api, kube::KubeOptions& options) {
  if (api.audit_policy_file.empty()) return absl::OkStatus();
  absl::StatusOr<kube::AuditPolicy> policy = kube::AuditPolicy::Read(api.audit_policy_file);
  PINTLE_RETURN_IF_ERROR(OfFlag("audit-policy-file", api.audit_policy_file, policy.status()));
  options.audit_policy = std::make_shared<const kube::AuditPolicy>(*std::move(policy));
  return absl::OkStatus();
}

absl::Status SetAudit(const ApiConfig& api, kube::KubeOptions& options) {
  if (!api.audit_log_path.empty()) {
    PINTLE_ASSIGN_OR_RETURN(options.audit,
                            AuditFile::Open(api.audit_log_path, api.audit_log_rotation));
  }
  if (api.audit_webhook_config_file.empty()) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(
      kube::Callee callee,
      CalleeOf(api, options.egress, "audit-webhook-config-file", api.audit_webhook_config_file));
  const AuditWebhookConfig& flags = api.audit_webhook;
  kube::AuditWebhookOptions batching{.buffer_size = flags.buffer_size,
                                     .batch_max_size = flags.batch_max_size,
                                     .batch_max_wait = flags.batch_max_wait,
                                     .throttles = flags.throttles,
                                     .throttle_qps = flags.throttle_qps,
                                     .throttle_burst = flags.throttle_burst,
                                     .initial_backoff = flags.initial_backoff,
                                     .truncates = flags.truncates,
                                     .truncate_max_batch_bytes = flags.truncate_max_batch_bytes,
                                     .truncate_max_event_bytes = flags.truncate_max_event_bytes};
  if (api.audit_webhook_mode == "blocking") {
    base::LogWarning(
        "--api-audit-webhook-mode=blocking: events are sent at once, but requests do not wait for "
        "that");
    batching.batch_max_wait = absl::ZeroDuration();
    batching.throttles = false;
    batching.buffer_size = AuditWebhookConfig().buffer_size;
    batching.batch_max_size = AuditWebhookConfig().batch_max_size;
  }
  if (batching.buffer_size == 0 || batching.batch_max_size == 0)
    return absl::InvalidArgumentError(
        "--api-audit-webhook-batch-buffer-size and --api-audit-webhook-batch-max-size must be "
        "positive");
  options.audit = options.audit_webhook =
      std::make_shared<kube::AuditWebhook>(std::move(callee), batching, options.audit);
  return absl::OkStatus();
}

absl::Status SetTokenWebhook(const ApiConfig& api, const kube::EgressSelector& egress,
                             kube::AuthenticationOptions& options) {
  if (api.token_webhook.config_file.empty()) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(
      options.token_webhook,
      WebhookOf(api, egress, "authentication-token-webhook-config-file", api.token_webhook));
  options.token_webhook->negative_ttl = options.token_webhook->positive_ttl;
  return absl::OkStatus();
}

absl::Status SetIssuers(const ApiConfig& api, const kube::EgressSelector& egress,
                        kube::AuthenticationOptions& options) {
  if (!api.oidc.issuer_url.empty()) {
    options.oidc.push_back({.issuer_url = api.oidc.issuer_url,
                            .client_id = api.oidc.client_id,
                            .ca_file = api.oidc.ca_file,
                            .username_claim = api.oidc.username_claim,
                            .username_prefix = api.oidc.username_prefix,
                            .groups_claim = api.oidc.groups_claim,
                            .groups_prefix = api.oidc.groups_prefix,
                            .required_claims = api.oidc.required_claims});
    if (!api.oidc_signing_algs.empty())
      options.oidc.back().signing_algorithms = api.oidc_signing_algs;
  }
  if (api.authentication_config.empty()) return absl::OkStatus();
  if (!options.oidc.empty()) return Excludes("authentication-config", "oidc-*");
  PINTLE_RETURN_IF_ERROR(
      OfFlag("authentication-config", api.authentication_config,
             kube::ReadAuthenticationConfig(api.authentication_config, options)));
  if (options.anonymous && !api.anonymous_auth) {
    return OfFlag("authentication-config", api.authentication_config,
                  absl::InvalidArgumentError("anonymous.enabled contradicts anonymous-auth=false"));
  }
  for (kube::OidcOptions& issuer : options.oidc) {
    if (issuer.egress_selector_type.empty()) continue;
    if (api.egress_selector_config_file.empty())
      return absl::FailedPreconditionError(
          "issuer.egressSelectorType needs --api-egress-selector-config-file");
    issuer.proxy = issuer.egress_selector_type == "cluster" ? egress.cluster : egress.control_plane;
  }
  return absl::OkStatus();
}

// As kube-apiserver since 1.35. Extension servers get the same settings through a ConfigMap.
absl::Status CheckFrontProxyIsNoUser(const ApiConfig& api, const kube::PublishedCas& cas) {
  if (!api.requestheader_allowed_names.empty()) return absl::OkStatus();
  const std::vector<crypto::PemBlock> clients = crypto::ReadPemBlocks(cas.clients);
  for (const crypto::PemBlock& proxy : crypto::ReadPemBlocks(cas.proxies)) {
    if (std::ranges::count(clients, proxy.der, &crypto::PemBlock::der) == 0) continue;
    return absl::FailedPreconditionError(
        "--requestheader-client-ca-file and --client-ca-file contain overlapping certificates; "
        "--requestheader-allowed-names must be specified to ensure regular client certificates "
        "cannot set authenticating proxy headers for arbitrary users");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status OfFlag(const char* flag, const std::string& path, const absl::Status& status) {
  return base::RewordErrors(status, absl::StatusCode::kFailedPrecondition,
                            absl::StrCat("--api-", flag, "=", path, ": "));
}

absl::StatusOr<std::vector<kube::AuthorizerOptions>> ReadAuthorizers(
    const ApiConfig& api, const kube::EgressSelector& egress) {
  PINTLE_ASSIGN_OR_RETURN(
      std::vector<kube::AuthorizerOptions> chain,
      kube::ReadAuthorizationConfig({api.authorization_config, api.host_paths}));
  for (kube::AuthorizerOptions& authorizer : chain)
    authorizer.webhook.callee.proxy = egress.control_plane;
  return chain;
}

absl::Status SetAuthentication(const ApiConfig& api, const kube::EgressSelector& egress,
                               kube::AuthenticationOptions& options) {
  // As in kube-apiserver, where only the authentication configuration can turn it on again.
  options.anonymous = api.anonymous_auth && !HasAlwaysAllowMode(api);
  options.bootstrap_tokens = api.enable_bootstrap_token_auth;
  kube::FrontProxyOptions& proxy = options.front_proxy;
  proxy.allowed_names = api.requestheader_allowed_names;
  proxy.allows_users = api.is_from_kube_apiserver;
  for (const auto& [given, headers] :
       {std::pair(&api.requestheader_username_headers, &proxy.username_headers),
        {&api.requestheader_uid_headers, &proxy.uid_headers},
        {&api.requestheader_group_headers, &proxy.group_headers},
        {&api.requestheader_extra_headers_prefix, &proxy.extra_header_prefixes}}) {
    if (!given->empty() || api.is_from_kube_apiserver) *headers = *given;
  }
  absl::Status errors = SetTokenWebhook(api, egress, options);
  base::AddErrors(errors, SetIssuers(api, egress, options));
  return errors;
}

absl::Status SetAccessOptions(const Config& config, kube::KubeOptions& options) {
  options.authentication.enabled = KnowsUsers(config);
  options.has_own_roles = !config.api.is_from_kube_apiserver;
  absl::Status errors;
  if (const std::string& path = config.api.egress_selector_config_file; !path.empty()) {
    absl::StatusOr<kube::EgressSelector> egress =
        kube::EgressSelector::Read({path, config.api.host_paths});
    errors = OfFlag("egress-selector-config-file", path, egress.status());
    if (egress.ok()) options.egress = *std::move(egress);
  }
  base::AddErrors(errors, SetAuthentication(config.api, options.egress, options.authentication));
  // An API that knows no users has only anonymous ones.
  if (!options.authentication.enabled) options.authentication.anonymous = true;
  base::AddErrors(errors, CheckFrontProxyIsNoUser(config.api, options.published_cas));
  base::AddErrors(errors, SetAuthorization(config, options));
  base::AddErrors(errors, CheckAnonymousAccess(config, options));
  base::AddErrors(errors, SetAdmission(config.api, options));
  base::AddErrors(errors, SetAuditPolicy(config.api, options));
  base::AddErrors(errors, SetAudit(config.api, options));
  return errors;
}

}  // namespace pintle::server
