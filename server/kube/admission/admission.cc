#include "server/kube/admission/admission.h"

#include "server/kube/admission/plugins.h"
#include "server/kube/admission/steps.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

using Plugin = AdmissionPlugin;

// A step for the objects of one kind; without a name: for all.
template <typename Object>
struct AdmissionStep {
  Plugin plugin;
  std::string_view group;
  std::string_view plural;
  Result<Done> (*run)(AdmissionRequest& request, Object& object);

  bool Concerns(const Resource& resource) const {
    return plural.empty() || (plural == resource.plural && group == resource.group);
  }
};

constexpr AdmissionStep<Json> kChanges[] = {
    {Plugin::kLimitRanger, "", "pods", SetDefaultLimits},
    {Plugin::kServiceAccount, "", "pods", SetPodAccount},
    {Plugin::kTaintNodesByCondition, "", "nodes", TaintNewNode},
    {Plugin::kPriority, "", "pods", SetPodPriority},
    {Plugin::kDefaultStorageClass, "", "persistentvolumeclaims", SetStorageClass},
    {Plugin::kStorageObjectInUseProtection, "", "persistentvolumeclaims", ProtectClaim},
    {Plugin::kStorageObjectInUseProtection, "", "persistentvolumes", ProtectVolume},
    {Plugin::kRuntimeClass, "", "pods", SetRuntime},
    {Plugin::kDefaultIngressClass, "networking.k8s.io", "ingresses", SetIngressClass},
    {Plugin::kResourceQuota, "", "resourcequotas", KeepQuotaStatus},
    {Plugin::kMutatingAdmissionPolicy, "", "", ApplyMutatingPolicies},
};

constexpr AdmissionStep<const Json> kChecks[] = {
    {Plugin::kLimitRanger, "", "pods", CheckPodLimits},
    {Plugin::kLimitRanger, "", "persistentvolumeclaims", CheckClaimLimits},
    {Plugin::kLimitRanger, "", "limitranges", AnnounceRule},
    {Plugin::kServiceAccount, "", "pods", CheckPodSecrets},
    {Plugin::kNodeRestriction, "", "", CheckNodeWrite},
    {Plugin::kPodSecurity, "", "namespaces", CheckNamespaceSecurity},
    {Plugin::kPodSecurity, "", "pods", CheckPodSecurity},
    {Plugin::kPodSecurity, "", "podtemplates", CheckTemplateSecurity},
    {Plugin::kPodSecurity, "", "replicationcontrollers", CheckTemplateSecurity},
    {Plugin::kPodSecurity, "apps", "daemonsets", CheckTemplateSecurity},
    {Plugin::kPodSecurity, "apps", "deployments", CheckTemplateSecurity},
    {Plugin::kPodSecurity, "apps", "replicasets", CheckTemplateSecurity},
    {Plugin::kPodSecurity, "apps", "statefulsets", CheckTemplateSecurity},
    {Plugin::kPodSecurity, "batch", "cronjobs", CheckTemplateSecurity},
    {Plugin::kPodSecurity, "batch", "jobs", CheckTemplateSecurity},
    {Plugin::kPriority, "scheduling.k8s.io", "priorityclasses", CheckDefaultPriority},
    {Plugin::kRuntimeClass, "", "pods", CheckRuntime},
    {Plugin::kCertificateApproval, "certificates.k8s.io", "certificatesigningrequests",
     CheckApproval},
    {Plugin::kCertificateSigning, "certificates.k8s.io", "certificatesigningrequests",
     CheckSigning},
    {Plugin::kCertificateSubjectRestriction, "certificates.k8s.io", "certificatesigningrequests",
     CheckCertificateSubject},
    {Plugin::kValidatingAdmissionPolicy, "", "", CheckValidatingPolicies},
    {Plugin::kResourceQuota, "", "resourcequotas", AnnounceRule},
    {Plugin::kResourceQuota, "", "", ChargeWrite},
};

template <typename Object, size_t kSteps>
Result<Done> RunSteps(const AdmissionStep<Object> (&steps)[kSteps], AdmissionRequest& request,
                      Object& object) {
  const PlanContext& context = request.context;
  if (context.admission == nullptr) return Done{};
  for (const AdmissionStep<Object>& step : steps) {
    if (!step.Concerns(*context.resource) || !context.admission->Has(step.plugin)) continue;
    KUBE_RETURN_IF_ERROR(step.run(request, object));
  }
  return Done{};
}

}  // namespace

Result<Done> ChangeByAdmission(AdmissionRequest& request, Json& object) {
  return RunSteps(kChanges, request, object);
}

Result<Done> CheckByAdmission(AdmissionRequest& request, const Json& object) {
  return RunSteps(kChecks, request, object);
}

}  // namespace pintle::server::kube
