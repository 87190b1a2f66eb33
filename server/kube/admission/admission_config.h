// What admission plugins can be told: by kube-apiserver's AdmissionConfiguration file, and by a few
// flags. A value.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "object/model/document/json.h"
#include "server/kube/admission/pod_standards.h"
#include "server/kube/request/config_object.h"
#include "server/kube/webhook/kubeconfig.h"
#include "server/kube/webhook/review_webhook_options.h"

namespace pintle::server::kube {

struct PodSecurityConfig {
  SecurityPolicy enforce, audit, warn;  // of a namespace without such a label
  std::vector<std::string> exempt_users, exempt_namespaces, exempt_runtime_classes;
};

struct EventRateLimit {
  std::string type;  // "Server", "Namespace", "User" or "SourceAndObject"
  int64_t qps = 0, burst = 0, cache_size = 0;
};

struct ImagePolicyConfig {
  ReviewWebhookOptions webhook;
  bool allows_on_failure = false;
};

// What matches may be used only in a namespace whose quota covers it.
struct LimitedResource {
  std::string group, resource;
  std::vector<std::string> name_parts;  // matchContains
  Json scopes;                          // matchScopes
};

struct AdmissionConfig {
  PodSecurityConfig pod_security{};
  std::vector<EventRateLimit> event_limits{};
  std::vector<LimitedResource> limited_resources{};
  std::optional<ImagePolicyConfig> image_policy{};
  // PodNodeSelector: "clusterDefaultNodeSelector", and by namespace, the labels that are allowed.
  std::map<std::string, std::string> node_selectors{};
  Json default_tolerations{}, allowed_tolerations{};  // PodTolerationRestriction; null: none, all

  std::map<std::string, std::string> manifest_directories{};  // by plugin (static_manifests.h)
  WebhookUsers mutating_users{}, validating_users{};

  int64_t not_ready_toleration_seconds = 300, unreachable_toleration_seconds = 300;
  bool allows_privileged = true;
};

// `is_on`: whether the plugin of that name is enabled.
absl::Status ReadAdmissionConfig(const ConfigFile& origin,
                                 const std::function<bool(const std::string&)>& is_on,
                                 AdmissionConfig& config);

}  // namespace pintle::server::kube
