#include "server/kube/admission/plugins.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "absl/status/status.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

enum class ByDefault { kOff, kOn, kOnWhereAuthorized };

struct NamedPlugin {
  std::string_view name;
  AdmissionPlugin plugin;
  ByDefault by_default;
};
constexpr NamedPlugin kNamedPlugins[] = {
    {"LimitRanger", AdmissionPlugin::kLimitRanger, ByDefault::kOn},
    {"ServiceAccount", AdmissionPlugin::kServiceAccount, ByDefault::kOnWhereAuthorized},
    {"NodeRestriction", AdmissionPlugin::kNodeRestriction, ByDefault::kOnWhereAuthorized},
    {"TaintNodesByCondition", AdmissionPlugin::kTaintNodesByCondition, ByDefault::kOff},
    {"PodSecurity", AdmissionPlugin::kPodSecurity, ByDefault::kOn},
    {"Priority", AdmissionPlugin::kPriority, ByDefault::kOn},
    {"DefaultTolerationSeconds", AdmissionPlugin::kDefaultTolerationSeconds, ByDefault::kOn},
    {"PersistentVolumeClaimResize", AdmissionPlugin::kPersistentVolumeClaimResize, ByDefault::kOn},
    {"DefaultStorageClass", AdmissionPlugin::kDefaultStorageClass, ByDefault::kOn},
    {"StorageObjectInUseProtection", AdmissionPlugin::kStorageObjectInUseProtection,
     ByDefault::kOff},
    {"RuntimeClass", AdmissionPlugin::kRuntimeClass, ByDefault::kOn},
    {"CertificateApproval", AdmissionPlugin::kCertificateApproval, ByDefault::kOn},
    {"CertificateSigning", AdmissionPlugin::kCertificateSigning, ByDefault::kOn},
    {"CertificateSubjectRestriction", AdmissionPlugin::kCertificateSubjectRestriction,
     ByDefault::kOn},
    {"DefaultIngressClass", AdmissionPlugin::kDefaultIngressClass, ByDefault::kOn},
    {"PodTopologyLabels", AdmissionPlugin::kPodTopologyLabels, ByDefault::kOn},
    {"NodeDeclaredFeatureValidator", AdmissionPlugin::kNodeDeclaredFeatureValidator,
     ByDefault::kOn},
    {"PodResizeValidator", AdmissionPlugin::kPodResizeValidator, ByDefault::kOn},
    {"MutatingAdmissionPolicy", AdmissionPlugin::kMutatingAdmissionPolicy, ByDefault::kOn},
    {"ValidatingAdmissionPolicy", AdmissionPlugin::kValidatingAdmissionPolicy, ByDefault::kOn},
    {"ResourceQuota", AdmissionPlugin::kResourceQuota, ByDefault::kOn},
};

std::optional<AdmissionPlugin> FindPlugin(std::string_view name) {
  for (const NamedPlugin& each : kNamedPlugins) {
    if (each.name == name) return each.plugin;
  }
  return std::nullopt;
}

}  // namespace

absl::StatusOr<AdmissionPlugins> AdmissionPlugins::Create(const std::vector<std::string>& enabled,
                                                          const std::vector<std::string>& disabled,
                                                          bool is_authorized) {
  AdmissionPlugins plugins;
  for (const NamedPlugin& each : kNamedPlugins)
    plugins.on_[static_cast<size_t>(each.plugin)] =
        each.by_default == ByDefault::kOn ||
        (each.by_default == ByDefault::kOnWhereAuthorized && is_authorized);
  for (const bool on : {true, false}) {
    for (const std::string& name : on ? enabled : disabled) {
      const std::optional<AdmissionPlugin> plugin = FindPlugin(name);
      if (!plugin)
        return absl::InvalidArgumentError(StrCat(
            on ? "enable" : "disable", "-admission-plugins plugin \"", name, "\" is unknown"));
      plugins.on_[static_cast<size_t>(*plugin)] = on;
    }
  }
  plugins.on_[static_cast<size_t>(AdmissionPlugin::kServiceAccountName)] =
      std::ranges::find(disabled, "ServiceAccount") == disabled.end();
  return plugins;
}

}  // namespace pintle::server::kube
