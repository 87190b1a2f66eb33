// One maker per kind: its row of the table. table.cc calls each once and puts them in discovery
// order.
#pragma once

#include <span>
#include <vector>

#include "object/model/kinds/resource.h"

namespace pintle::model {

std::vector<Resource> AccessReviewRows();
std::vector<Resource> AuthenticationReviewRows();
Resource APIServiceRow();
Resource CSIDriverRow();
Resource CSINodeRow();
Resource CSIStorageCapacityRow();
Resource CertificateSigningRequestRow();
Resource ClusterRoleRow();
Resource ClusterRoleBindingRow();
Resource ClusterTrustBundleRow();
Resource ComponentStatusRow();
Resource ConfigMapRow();
Resource ControllerRevisionRow();
Resource CronJobRow();
Resource CustomResourceDefinitionRow();
Resource DaemonSetRow();
Resource DeploymentRow();
Resource DeviceClassRow();
Resource DeviceTaintRuleRow();
Resource EndpointSliceRow();
Resource EndpointsRow();
Resource EventRow();
Resource EventV1Row(const Resource& stored);
Resource FlowSchemaRow();
Resource HorizontalPodAutoscalerRow();
Resource HorizontalPodAutoscalerV1Row(const Resource& stored);
Resource IPAddressRow();
Resource IngressRow();
Resource IngressClassRow();
Resource JobRow();
Resource LeaseRow();
Resource LimitRangeRow();
Resource MutatingAdmissionPolicyRow();
Resource MutatingAdmissionPolicyBindingRow();
Resource MutatingWebhookConfigurationRow();
Resource NamespaceRow();
Resource NetworkPolicyRow();
Resource NodeRow();
Resource PersistentVolumeRow();
Resource PersistentVolumeClaimRow();
Resource BindingRow();
Resource PodRow();
Resource PodCertificateRequestRow();
Resource PodDisruptionBudgetRow();
Resource PodTemplateRow();
Resource PriorityClassRow();
Resource PriorityLevelConfigurationRow();
Resource ReplicaSetRow();
Resource ReplicationControllerRow();
Resource ResourceClaimRow();
Resource ResourceClaimTemplateRow();
Resource ResourceQuotaRow();
Resource ResourceSliceRow();
Resource RoleRow();
Resource RoleBindingRow();
Resource RuntimeClassRow();
Resource SecretRow();
Resource ServiceRow();
Resource ServiceAccountRow();
Resource ServiceCIDRRow();
Resource StatefulSetRow();
Resource StorageClassRow();
Resource StorageVersionMigrationRow();
Resource ValidatingAdmissionPolicyRow();
Resource ValidatingAdmissionPolicyBindingRow();
Resource ValidatingWebhookConfigurationRow();
Resource VolumeAttachmentRow();
Resource VolumeAttributesClassRow();

// Further versions of kinds above, for clients of Kubernetes 1.20 to 1.24.
std::vector<Resource> OlderVersionRows(std::span<const Resource> rows);

}  // namespace pintle::model
