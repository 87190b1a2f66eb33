#include "server/kube/admission/admission_config.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/log.h"
#include "base/status_macros.h"
#include "object/model/document/path.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/names.h"
#include "object/text.h"
#include "server/kube/admission/static_manifests.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/request/config_object.h"
#include "server/kube/webhook/kubeconfig.h"

namespace pintle::server::kube {
namespace {

constexpr ConfigType kAdmissionConfig = {"AdmissionConfiguration",
                                         "apiserver.config.k8s.io/v1 apiserver.k8s.io/v1alpha1", R"(
type AdmissionConfiguration
  plugins []Plugin
type Plugin
  configuration raw
  name string
  path string
)"};

constexpr ConfigType kPodSecurityConfig = {
    "PodSecurityConfiguration",
    "pod-security.admission.config.k8s.io/v1 pod-security.admission.config.k8s.io/v1beta1 "
    "pod-security.admission.config.k8s.io/v1alpha1",
    R"(
type PodSecurityConfiguration
  defaults Defaults
  exemptions Exemptions
type Defaults
  audit string
  audit-version string
  enforce string
  enforce-version string
  warn string
  warn-version string
type Exemptions
  namespaces []string
  runtimeClasses []string
  usernames []string
)"};

constexpr ConfigType kEventRateConfig = {"Configuration",
                                         "eventratelimit.admission.k8s.io/v1alpha1", R"(
type Configuration
  limits []Limit
type Limit
  burst int32
  cacheSize int32
  qps int32
  type string
)"};

constexpr ConfigType kTolerationConfig = {"Configuration",
                                          "podtolerationrestriction.admission.k8s.io/v1alpha1", R"(
type Configuration
  default []Toleration
  whitelist []Toleration
type Toleration
  effect string
  key string
  operator string
  tolerationSeconds int64
  value string
)"};

constexpr ConfigType kNodeSelectorConfig = {"File", "", R"(
type File
  podNodeSelectorPluginConfig map[string]
)"};

constexpr ConfigType kImagePolicyConfig = {"File", "", R"(
type File
  imagePolicy ImagePolicy
type ImagePolicy
  allowTTL int64
  defaultAllow bool
  denyTTL int64
  kubeConfigFile string
  retryBackoff int64
)"};

constexpr ConfigType kQuotaConfig = {"File", "", R"(
type File
  limitedResources []LimitedResource
type LimitedResource
  apiGroup string
  matchContains []string
  matchScopes []Scope
  resource string
type Scope
  operator string
  scopeName string
  values []string
)"};

constexpr ConfigType kWebhookPluginConfig = {"File", "", R"(
type File
  kubeConfigFile string
  staticManifestsDir string
)"};

constexpr ConfigType kPolicyPluginConfig = {"File", "", R"(
type File
  staticManifestsDir string
)"};

// For the configurations whose kind upstream has renamed. `older`: "APIVERSION KIND".
absl::Status CheckPluginKind(const Json& document, std::string_view kind,
                             std::initializer_list<std::string_view> older) {
  constexpr std::string_view kVersion = "apiserver.config.k8s.io/v1";
  const std::string type =
      StrCat(StringAt(document, {"apiVersion"}), " ", StringAt(document, {"kind"}));
  if (type == StrCat(kVersion, " ", kind) || std::ranges::count(older, type) > 0)
    return absl::OkStatus();
  return AtField("kind", absl::InvalidArgumentError(
                             StrCat("expected kind ", kind, " and apiVersion ", kVersion)));
}

absl::Status ReadLimitedResources(Json document, AdmissionConfig& config) {
  PINTLE_RETURN_IF_ERROR(
      CheckPluginKind(document, "ResourceQuotaConfiguration",
                      {"resourcequota.admission.k8s.io/v1beta1 Configuration",
                       "resourcequota.admission.k8s.io/v1alpha1 Configuration"}));
  PINTLE_ASSIGN_OR_RETURN(const Json file, DecodeConfigObject(std::move(document), kQuotaConfig));
  for (const Json& each : At(file, {"limitedResources"})) {
    if (StringAt(each, {"resource"}).empty())
      return absl::InvalidArgumentError("each of limitedResources must name a resource");
    config.limited_resources.push_back({StringAt(each, {"apiGroup"}), StringAt(each, {"resource"}),
                                        StringsOf(At(each, {"matchContains"})),
                                        At(each, {"matchScopes"})});
  }
  return absl::OkStatus();
}

absl::Status ReadPodSecurity(Json document, AdmissionConfig& config) {
  PINTLE_ASSIGN_OR_RETURN(const Json file,
                          DecodeConfigObject(std::move(document), kPodSecurityConfig));
  PodSecurityConfig& own = config.pod_security;
  for (const auto& [mode, policy] :
       {std::pair("enforce", &own.enforce), std::pair("audit", &own.audit),
        std::pair("warn", &own.warn)}) {
    const std::string level = StringAt(file, {"defaults", mode});
    const std::string version = StringAt(file, {"defaults", StrCat(mode, "-version")});
    if (!level.empty() && !policy->SetLevel(level))
      return absl::InvalidArgumentError(
          StrCat("defaults.", mode, " must be one of privileged, baseline, restricted"));
    if (!version.empty() && !policy->SetVersion(version))
      return absl::InvalidArgumentError(
          StrCat("defaults.", mode, R"(-version must be "latest" or "v1.x")"));
  }
  own.exempt_users = StringsOf(At(file, {"exemptions", "usernames"}));
  own.exempt_namespaces = StringsOf(At(file, {"exemptions", "namespaces"}));
  own.exempt_runtime_classes = StringsOf(At(file, {"exemptions", "runtimeClasses"}));
  for (const auto* names :
       {&own.exempt_users, &own.exempt_namespaces, &own.exempt_runtime_classes}) {
    if (std::ranges::count(*names, "") > 0)
      return absl::InvalidArgumentError("an exemption must not be empty");
    if (std::set<std::string>(names->begin(), names->end()).size() != names->size())
      return absl::InvalidArgumentError("an exemption is listed twice");
  }
  for (const auto& [names, rule] :
       {std::pair(&own.exempt_namespaces, NameRule::kDns1123Label),
        std::pair(&own.exempt_runtime_classes, NameRule::kDns1123Subdomain)}) {
    for (const std::string& name : *names) {
      if (!CheckName(rule, name).empty())
        return absl::InvalidArgumentError(
            StrCat("exemptions: ", Quoted(name), " is not a valid name"));
    }
  }
  return absl::OkStatus();
}

absl::Status ReadEventLimits(Json document, AdmissionConfig& config) {
  constexpr int64_t kDefaultCacheSize = 4096;
  PINTLE_ASSIGN_OR_RETURN(const Json file,
                          DecodeConfigObject(std::move(document), kEventRateConfig));
  if (!file.contains("limits")) return absl::InvalidArgumentError("limits must not be empty");
  for (const Json& each : At(file, {"limits"})) {
    EventRateLimit limit{StringAt(each, {"type"}), IntAt(each, {"qps"}), IntAt(each, {"burst"}),
                         IntAt(each, {"cacheSize"})};
    if (limit.type != "Server" && limit.type != "Namespace" && limit.type != "User" &&
        limit.type != "SourceAndObject")
      return absl::InvalidArgumentError("type must be Server, Namespace, User or SourceAndObject");
    if (limit.qps <= 0 || limit.burst <= 0 || limit.cache_size < 0)
      return absl::InvalidArgumentError(
          "qps and burst must be positive, and cacheSize not negative");
    if (limit.cache_size == 0) limit.cache_size = kDefaultCacheSize;
    config.event_limits.push_back(std::move(limit));
  }
  return absl::OkStatus();
}

absl::Status ReadTolerations(Json document, AdmissionConfig& config) {
  PINTLE_ASSIGN_OR_RETURN(const Json file,
                          DecodeConfigObject(std::move(document), kTolerationConfig));
  for (const char* list : {"default", "whitelist"}) {
    FieldErrors errors;
    ValidateTolerations(At(file, {list}), list, errors);
    if (!errors.empty())
      return AtField(errors.begin()->field,
                     absl::InvalidArgumentError(errors.begin()->field + " is not valid"));
  }
  config.default_tolerations = At(file, {"default"});
  config.allowed_tolerations = At(file, {"whitelist"});
  return absl::OkStatus();
}

absl::Status ReadNodeSelectors(Json document, AdmissionConfig& config) {
  PINTLE_ASSIGN_OR_RETURN(const Json file,
                          DecodeConfigObject(std::move(document), kNodeSelectorConfig));
  for (const auto& [name, selector] : At(file, {"podNodeSelectorPluginConfig"}).items())
    config.node_selectors[name] = selector.get<std::string>();
  return absl::OkStatus();
}

absl::Status ReadImagePolicy(const ConfigFile& origin, Json document, AdmissionConfig& config) {
  PINTLE_ASSIGN_OR_RETURN(const Json file,
                          DecodeConfigObject(std::move(document), kImagePolicyConfig));
  const Json& policy = At(file, {"imagePolicy"});
  const auto ttl = [&policy](std::string_view name, int64_t otherwise) {
    const int64_t seconds = IntAt(policy, {name});
    return absl::Seconds(seconds == 0 ? otherwise : seconds);  // -1: not cached
  };
  PINTLE_ASSIGN_OR_RETURN(
      Callee callee, ReadWebhookKubeconfig(origin.Named(StringAt(policy, {"kubeConfigFile"}))));
  const int64_t retry_delay = IntAt(policy, {"retryBackoff"});
  config.image_policy = {
      .webhook = {.callee = std::move(callee),
                  .version = "v1alpha1",
                  .positive_ttl = ttl("allowTTL", 300),
                  .negative_ttl = ttl("denyTTL", 30),
                  .retry_delay = absl::Milliseconds(
                      retry_delay == 0 ? 500 : std::clamp<int64_t>(retry_delay, 0, 300'000))},
      .allows_on_failure = At(policy, {"defaultAllow"}) == true};
  return absl::OkStatus();
}

// Of the four plugins that run webhooks and policies.
absl::Status ReadExtensionConfig(const ConfigFile& origin, const std::string& name, Json document,
                                 AdmissionConfig& config) {
  const bool is_webhook = name.ends_with("AdmissionWebhook");
  PINTLE_RETURN_IF_ERROR(
      is_webhook ? CheckPluginKind(document, "WebhookAdmissionConfiguration",
                                   {"apiserver.config.k8s.io/v1alpha1 WebhookAdmission"})
                 : CheckPluginKind(document, name + "Configuration", {}));
  PINTLE_ASSIGN_OR_RETURN(
      const Json file, DecodeConfigObject(std::move(document),
                                          is_webhook ? kWebhookPluginConfig : kPolicyPluginConfig));
  for (const char* field : {"staticManifestsDir", "kubeConfigFile"}) {
    const std::string path = StringAt(file, {field});
    if (!path.empty() && !path.starts_with('/'))
      return AtField(field,
                     absl::InvalidArgumentError(StrCat(field, " must be an absolute file path")));
  }
  if (const std::string path = StringAt(file, {"staticManifestsDir"}); !path.empty())
    config.manifest_directories[name] = origin.Named(path).path;
  if (const std::string path = StringAt(file, {"kubeConfigFile"}); !path.empty()) {
    WebhookUsers& users =
        name.starts_with("Mutating") ? config.mutating_users : config.validating_users;
    PINTLE_ASSIGN_OR_RETURN(users, ReadWebhookUsers(origin.Named(path)));
  }
  return absl::OkStatus();
}

absl::Status ReadPluginDocument(const ConfigFile& origin, const std::string& name, Json document,
                                AdmissionConfig& config) {
  if (name == "EventRateLimit") return ReadEventLimits(std::move(document), config);
  if (name == "ImagePolicyWebhook") return ReadImagePolicy(origin, std::move(document), config);
  if (document.is_null()) return absl::OkStatus();
  if (name == "PodSecurity") return ReadPodSecurity(std::move(document), config);
  if (name == "ResourceQuota") return ReadLimitedResources(std::move(document), config);
  if (name == "PodTolerationRestriction") return ReadTolerations(std::move(document), config);
  if (name == "PodNodeSelector") return ReadNodeSelectors(std::move(document), config);
  if (!StaticKindOf(name).empty())
    return ReadExtensionConfig(origin, name, std::move(document), config);
  for (const auto& [field, value] : document.items()) {
    if (field != "apiVersion" && field != "kind" && !value.empty() && value != "")
      return AtField(field, absl::InvalidArgumentError(field + " is not supported"));
  }
  return absl::OkStatus();
}

absl::Status AboutPlugin(const std::string& prefix, const absl::Status& status) {
  if (status.ok()) return status;
  return {status.code(), StrCat(prefix, ": ", std::string(status.message()))};
}

// From a file of its own.
absl::Status ReadPluginFile(const ConfigFile& origin, const std::string& name,
                            const std::string& path, AdmissionConfig& config) {
  PINTLE_ASSIGN_OR_RETURN(ConfigDocument file, ConfigDocument::Read(path));
  return WithLineOfField(file.text,
                         ReadPluginDocument(origin, name, std::move(file.value), config));
}

absl::Status ReadPlugins(const ConfigFile& origin, const ConfigDocument& document,
                         const std::function<bool(const std::string&)>& is_on,
                         AdmissionConfig& config) {
  // These two plugins are older than the file's format, and also read it directly.
  if (document.value.contains("imagePolicy"))
    return ReadImagePolicy(origin, document.value, config);
  if (document.value.contains("podNodeSelectorPluginConfig"))
    return ReadNodeSelectors(document.value, config);
  PINTLE_ASSIGN_OR_RETURN(const Json file, DecodeConfigObject(document.value, kAdmissionConfig));
  std::set<std::string> seen;
  const Json& plugins = At(file, {"plugins"});
  for (size_t i = 0; i < plugins.size(); ++i) {
    const std::string name = StringAt(plugins[i], {"name"});
    const std::string path = origin.Named(StringAt(plugins[i], {"path"})).path;
    const Json& inline_document = At(plugins[i], {"configuration"});
    if (!is_on(name) || !seen.insert(name).second) {
      base::LogWarning("{}: the entry {} is ignored: {}", origin.path, name,
                       is_on(name) ? "an earlier one has that name" : "no such plugin is enabled");
    } else if (inline_document.is_null() && !path.empty()) {
      PINTLE_RETURN_IF_ERROR(AboutPlugin(StrCat("plugin ", name, ": ", path),
                                         ReadPluginFile(origin, name, path, config)));
    } else {
      const absl::Status status =
          AtField(StrCat("plugins[", i, "].configuration"),
                  ReadPluginDocument(origin, name, inline_document, config));
      PINTLE_RETURN_IF_ERROR(AboutPlugin("plugin " + name, WithLineOfField(document.text, status)));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ReadAdmissionConfig(const ConfigFile& origin,
                                 const std::function<bool(const std::string&)>& is_on,
                                 AdmissionConfig& config) {
  PINTLE_ASSIGN_OR_RETURN(const ConfigDocument document, ConfigDocument::Read(origin.path));
  return WithLineOfField(document.text, ReadPlugins(origin, document, is_on, config));
}

}  // namespace pintle::server::kube
