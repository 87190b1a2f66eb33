#include "server/kube/admission/admission_config.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/log.h"
#include "base/status_macros.h"
#include "object/text.h"
#include "server/kube/admission/static_manifests.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/document/path.h"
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
  apiVersion string
  kind string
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

// Upstream has had two names for its kind.
absl::Status ReadLimitedResources(Json document, AdmissionConfig& config) {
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
  }
  return absl::OkStatus();
}

absl::Status ReadEventLimits(Json document, AdmissionConfig& config) {
  constexpr int64_t kDefaultCacheSize = 4096;
  PINTLE_ASSIGN_OR_RETURN(const Json file,
                          DecodeConfigObject(std::move(document), kEventRateConfig));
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

absl::Status ReadPluginConfig(const ConfigFile& origin, const Json& plugin,
                              AdmissionConfig& config) {
  const std::string name = StringAt(plugin, {"name"});
  Json document = At(plugin, {"configuration"});
  if (const std::string path = StringAt(plugin, {"path"}); document.is_null() && !path.empty()) {
    PINTLE_ASSIGN_OR_RETURN(document, ReadConfigDocument(origin.Named(path).path));
  }
  if (name == "PodSecurity" && !document.is_null())
    return ReadPodSecurity(std::move(document), config);
  if (name == "ResourceQuota" && !At(document, {"limitedResources"}).empty())
    return ReadLimitedResources(std::move(document), config);
  if (name == "EventRateLimit") return ReadEventLimits(std::move(document), config);
  if (name == "PodTolerationRestriction") return ReadTolerations(std::move(document), config);
  if (name == "PodNodeSelector") return ReadNodeSelectors(std::move(document), config);
  if (name == "ImagePolicyWebhook") return ReadImagePolicy(origin, std::move(document), config);
  if (const std::string directory = StringAt(document, {"staticManifestsDir"});
      !directory.empty() && !StaticKindOf(name).empty()) {
    if (!directory.starts_with('/'))
      return absl::InvalidArgumentError("staticManifestsDir must be an absolute file path");
    config.manifest_directories[name] = origin.Named(directory).path;
    document.erase("staticManifestsDir");
  }
  if (const std::string path = StringAt(document, {"kubeConfigFile"});
      !path.empty() && name.ends_with("AdmissionWebhook")) {
    WebhookUsers& users =
        name.starts_with("Mutating") ? config.mutating_users : config.validating_users;
    PINTLE_ASSIGN_OR_RETURN(users, ReadWebhookUsers(origin.Named(path)));
    document.erase("kubeConfigFile");
  }
  for (const auto& [field, value] : document.items()) {
    if (field != "apiVersion" && field != "kind" && !value.empty() && value != "")
      return absl::InvalidArgumentError(field + " is not supported");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ReadAdmissionConfig(const ConfigFile& origin,
                                 const std::function<bool(const std::string&)>& is_on,
                                 AdmissionConfig& config) {
  PINTLE_ASSIGN_OR_RETURN(Json document, ReadConfigDocument(origin.path));
  // These two plugins are older than the file's format, and also read it directly.
  if (document.contains("imagePolicy")) return ReadImagePolicy(origin, std::move(document), config);
  if (document.contains("podNodeSelectorPluginConfig"))
    return ReadNodeSelectors(std::move(document), config);
  PINTLE_ASSIGN_OR_RETURN(const Json file,
                          DecodeConfigObject(std::move(document), kAdmissionConfig));
  std::set<std::string> seen;
  for (const Json& plugin : At(file, {"plugins"})) {
    const std::string name = StringAt(plugin, {"name"});
    if (!is_on(name) || !seen.insert(name).second) {
      base::LogWarning("{}: the entry {} is ignored: {}", origin.path, name,
                       is_on(name) ? "an earlier one has that name" : "no such plugin is enabled");
    } else if (const absl::Status status = ReadPluginConfig(origin, plugin, config); !status.ok()) {
      return absl::InvalidArgumentError(
          StrCat("plugin ", name, ": ", std::string(status.message())));
    }
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::kube
