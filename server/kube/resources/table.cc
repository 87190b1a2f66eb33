#include <algorithm>
#include <utility>

#include "server/kube/resources/kinds.h"
#include "server/kube/resources/rule_walker.h"

namespace pintle::server::kube {
namespace {

// The core group first, then groups in alphabetical order: kubectl's short names prefer the
// earlier. Older versions come last, so that clients without a preference get the newest.
std::vector<Resource> KindRows() {
  std::vector<Resource> rows;
  rows.push_back(BindingRow());
  rows.push_back(ComponentStatusRow());
  rows.push_back(ConfigMapRow());
  rows.push_back(EndpointsRow());
  rows.push_back(EventRow());
  rows.push_back(LimitRangeRow());
  rows.push_back(NamespaceRow());
  rows.push_back(NodeRow());
  rows.push_back(PersistentVolumeClaimRow());
  rows.push_back(PersistentVolumeRow());
  rows.push_back(PodRow());
  rows.push_back(PodTemplateRow());
  rows.push_back(ReplicationControllerRow());
  rows.push_back(ResourceQuotaRow());
  rows.push_back(SecretRow());
  rows.push_back(ServiceAccountRow());
  rows.push_back(ServiceRow());
  rows.push_back(MutatingAdmissionPolicyRow());
  rows.push_back(MutatingAdmissionPolicyBindingRow());
  rows.push_back(MutatingWebhookConfigurationRow());
  rows.push_back(ValidatingAdmissionPolicyRow());
  rows.push_back(ValidatingAdmissionPolicyBindingRow());
  rows.push_back(ValidatingWebhookConfigurationRow());
  rows.push_back(CustomResourceDefinitionRow());
  rows.push_back(APIServiceRow());
  rows.push_back(ControllerRevisionRow());
  rows.push_back(DaemonSetRow());
  rows.push_back(DeploymentRow());
  rows.push_back(ReplicaSetRow());
  rows.push_back(StatefulSetRow());
  for (Resource& row : AuthenticationReviewRows()) rows.push_back(std::move(row));
  for (Resource& row : AccessReviewRows()) rows.push_back(std::move(row));
  rows.push_back(HorizontalPodAutoscalerRow());
  rows.push_back(HorizontalPodAutoscalerV1Row());
  rows.push_back(CronJobRow());
  rows.push_back(JobRow());
  rows.push_back(CertificateSigningRequestRow());
  rows.push_back(LeaseRow());
  rows.push_back(EndpointSliceRow());
  rows.push_back(EventV1Row());
  rows.push_back(FlowSchemaRow());
  rows.push_back(PriorityLevelConfigurationRow());
  rows.push_back(IPAddressRow());
  rows.push_back(IngressClassRow());
  rows.push_back(IngressRow());
  rows.push_back(NetworkPolicyRow());
  rows.push_back(ServiceCIDRRow());
  rows.push_back(RuntimeClassRow());
  rows.push_back(PodDisruptionBudgetRow());
  rows.push_back(ClusterRoleBindingRow());
  rows.push_back(ClusterRoleRow());
  rows.push_back(RoleBindingRow());
  rows.push_back(RoleRow());
  rows.push_back(DeviceClassRow());
  rows.push_back(ResourceClaimRow());
  rows.push_back(ResourceClaimTemplateRow());
  rows.push_back(ResourceSliceRow());
  rows.push_back(PriorityClassRow());
  rows.push_back(CSIDriverRow());
  rows.push_back(CSINodeRow());
  rows.push_back(CSIStorageCapacityRow());
  rows.push_back(StorageClassRow());
  rows.push_back(VolumeAttachmentRow());
  rows.push_back(VolumeAttributesClassRow());
  for (Resource& row : OlderVersionRows()) rows.push_back(std::move(row));
  return rows;
}

std::vector<Resource> MakeTable() {
  std::vector<Resource> rows = KindRows();
  for (Resource& row : rows) {
    // Further versions have the rules of the stored one.
    if (row.stored_api_version.empty() && !row.is_review) row = WithFieldRules(std::move(row));
  }
  return rows;
}

template <typename Matches>
const Resource* FindIf(Matches matches) {
  const std::span<const Resource> rows = AllResources();
  const auto it = std::find_if(rows.begin(), rows.end(), matches);
  return it == rows.end() ? nullptr : &*it;
}

}  // namespace

const Subresource* Resource::FindSubresource(std::string_view subresource) const {
  for (const Subresource& candidate : subresources) {
    if (candidate.name == subresource) return &candidate;
  }
  return nullptr;
}

std::span<const Resource> AllResources() {
  static const std::vector<Resource>& rows = *new std::vector<Resource>(MakeTable());
  return rows;
}

const Resource* FindResource(std::string_view group, std::string_view version,
                             std::string_view plural) {
  return FindIf([&](const Resource& row) {
    return row.plural == plural && row.group == group && row.version == version;
  });
}

const Resource* FindResourceByKind(std::string_view group, std::string_view version,
                                   std::string_view kind) {
  return FindIf([&](const Resource& row) {
    return row.kind == kind && row.group == group && row.version == version;
  });
}

}  // namespace pintle::server::kube
