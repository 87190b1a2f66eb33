#include <algorithm>
#include <initializer_list>
#include <utility>

#include "object/model/kinds/kinds.h"
#include "object/model/kinds/other_version.h"
#include "object/model/kinds/rule_walker.h"

namespace pintle::model {
namespace {

constexpr Resource (*kCoreRows[])() = {BindingRow,
                                       ComponentStatusRow,
                                       ConfigMapRow,
                                       EndpointsRow,
                                       EventRow,
                                       LimitRangeRow,
                                       NamespaceRow,
                                       NodeRow,
                                       PersistentVolumeClaimRow,
                                       PersistentVolumeRow,
                                       PodRow,
                                       PodTemplateRow,
                                       ReplicationControllerRow,
                                       ResourceQuotaRow,
                                       SecretRow,
                                       ServiceAccountRow,
                                       ServiceRow};

// A kind's other versions come after the stored one, from which they are made.
std::vector<Resource> MakeTable() {
  std::vector<Resource> rows;
  const auto add = [&rows](std::initializer_list<Resource (*)()> makers) {
    for (const auto make : makers) rows.push_back(WithFieldRules(make()));
  };
  for (const auto make : kCoreRows) rows.push_back(WithFieldRules(make()));
  add({MutatingAdmissionPolicyRow, MutatingAdmissionPolicyBindingRow,
       MutatingWebhookConfigurationRow, ValidatingAdmissionPolicyRow,
       ValidatingAdmissionPolicyBindingRow, ValidatingWebhookConfigurationRow,
       CustomResourceDefinitionRow, APIServiceRow, ControllerRevisionRow, DaemonSetRow,
       DeploymentRow, ReplicaSetRow, StatefulSetRow});
  for (Resource& row : AuthenticationReviewRows()) rows.push_back(std::move(row));
  for (Resource& row : AccessReviewRows()) rows.push_back(std::move(row));
  add({HorizontalPodAutoscalerRow});
  rows.push_back(HorizontalPodAutoscalerV1Row(StoredRow(rows, "HorizontalPodAutoscaler")));
  add({CronJobRow, JobRow, CertificateSigningRequestRow, ClusterTrustBundleRow,
       PodCertificateRequestRow, LeaseRow, EndpointSliceRow});
  rows.push_back(EventV1Row(StoredRow(rows, "Event")));
  add({FlowSchemaRow,
       PriorityLevelConfigurationRow,
       IPAddressRow,
       IngressClassRow,
       IngressRow,
       NetworkPolicyRow,
       ServiceCIDRRow,
       RuntimeClassRow,
       PodDisruptionBudgetRow,
       ClusterRoleBindingRow,
       ClusterRoleRow,
       RoleBindingRow,
       RoleRow,
       DeviceClassRow,
       DeviceTaintRuleRow,
       ResourceClaimRow,
       ResourceClaimTemplateRow,
       ResourceSliceRow,
       PriorityClassRow,
       CSIDriverRow,
       CSINodeRow,
       CSIStorageCapacityRow,
       StorageClassRow,
       VolumeAttachmentRow,
       VolumeAttributesClassRow,
       StorageVersionMigrationRow});
  for (Resource& row : OlderVersionRows(rows)) rows.push_back(std::move(row));
  return rows;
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

}  // namespace pintle::model
