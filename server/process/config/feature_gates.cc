#include "server/process/config/feature_gates.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_replace.h"
#include "object/text.h"
#include "server/process/config/flag_setters.h"

namespace pintle::server {
namespace {

// These change the API. Pintle implements them as on, and as off.
constexpr std::string_view kGatesOn =
    "AggregatedDiscoveryRemoveBetaType AllowParsingUserUIDFromCertAuth "
    "AnonymousAuthConfigurableEndpoints AnyVolumeDataSource AuthorizeNodeWithSelectors "
    "AuthorizePodWebsocketUpgradeCreatePermission AuthorizeWithSelectors "
    "ClearingNominatedNodeNameAfterBinding ComponentFlagz ComponentStatusz "
    "ConstrainedImpersonation ContainerRestartRules CRDObservedGenerationTracking "
    "CRDValidationRatcheting CSIServiceAccountTokenSecrets CustomResourceFieldSelectors "
    "DeploymentReplicaSetTerminatingReplicas DisableAllocatorDualWrite DRAAdminAccess "
    "DRAConsumableCapacity DRADeviceBindingConditions DRADeviceTaints DRAExtendedResource "
    "DRAPartitionableDevices DRAPrioritizedList DRAResourceClaimDeviceStatus "
    "DRAResourceClaimGranularStatusAuthorization DynamicResourceAllocation EnvFiles "
    "ExtendWebSocketsToKubelet HostnameOverride HPAConfigurableTolerance ImageVolume "
    "InPlacePodLevelResourcesVerticalScaling InPlacePodVerticalScaling "
    "InPlacePodVerticalScalingInitContainers JobBackoffLimitPerIndex JobManagedBy "
    "JobPodReplacementPolicy JobSuccessPolicy "
    "KubeletServiceAccountTokenForCredentialProviders MatchLabelKeysInPodAffinity "
    "MatchLabelKeysInPodTopologySpread MatchLabelKeysInPodTopologySpreadSelectorMerge "
    "MultiCIDRServiceAllocator MutableCSINodeAllocatableCount "
    "MutablePodResourcesForSuspendedJobs MutableSchedulingDirectivesForSuspendedJobs "
    "MutatingAdmissionPolicy NodeDeclaredFeatures NodeInclusionPolicyInPodTopologySpread "
    "OpenAPIEnums PodDeletionCost PodLevelResources PodLifecycleSleepAction "
    "PodLifecycleSleepActionAllowZero PodObservedGenerationTracking PodSchedulingReadiness "
    "PodTopologyLabelsAdmission PortForwardWebsockets PreferSameTrafficDistribution "
    "ProcMountType RecoverVolumeExpansionFailure RecursiveReadOnlyMounts "
    "RelaxedDNSSearchValidation RelaxedEnvironmentVariableValidation "
    "RelaxedServiceNameValidation RemoteRequestHeaderUID ResourceHealthStatus "
    "ResourceHealthStatusMessage RestartAllContainersOnContainerExits RetryGenerateName "
    "SELinuxChangePolicy SELinuxMountReadWriteOncePod ServiceAccountNodeAudienceRestriction "
    "ServiceAccountTokenJTI ServiceAccountTokenNodeBinding "
    "ServiceAccountTokenNodeBindingValidation ServiceAccountTokenPodNodeInfo "
    "ServiceCIDRStatusFieldWiping SidecarContainers StorageVersionHash StrictIPCIDRValidation "
    "StructuredAuthenticationConfiguration "
    "StructuredAuthenticationConfigurationEgressSelector SupplementalGroupsPolicy "
    "TokenRequestServiceAccountUIDValidation TranslateStreamCloseWebsocketRequests "
    "UserNamespacesSupport VolumeAttributesClass WatchList";
constexpr std::string_view kGatesOff =
    "AllAlpha AllowInsecureKubeletCertificateSigningRequests AllowServiceLBStatusOnNonLB "
    "APIServerWebhookAuthenticationToken AtomicWriteVolumeUserFields CBORServingAndStorage "
    "CompositePodGroup ContainerStopSignals CoordinatedLeaderElection "
    "CrossNamespaceVolumeDataSource CSIVolumeHealth DRADerivedAttributes "
    "DRADeviceCompatibilityGroups DRAListTypeAttributes DRANodeAllocatableResources "
    "DRAOptionalNodeOperations DRAPartitionableDevicesType DRAResourcePoolStatus "
    "DRAWorkloadResourceClaims EmptyDirVolumeMode EvictionRequestAPI GangScheduling "
    "GenericWorkload GRPCContainerProbeTLS H2CContainerProbe ImageVolumeWithDigest "
    "InPlacePodVerticalScalingMemoryBackedVolumes "
    "InPlacePodVerticalScalingSchedulerPreemption MutablePVNodeAffinity "
    "PodGroupPreemptionPolicy PodLogsQuerySplitStreams ShardedListAndWatch "
    "StatefulSetRecreateStrategy StorageVersionAPI TaintTolerationComparisonOperators "
    "TopologyAwareWorkloadScheduling UserNamespacesHostNetworkSupport "
    "VolumeBindMountOptions WorkloadAwarePreemption "
    "WorkloadWithJob";

// On too, but off by default before 1.37: a command line that sets one to false has always started.
constexpr std::string_view kGatesNewlyOn =
    "AllowUnsafeMalformedObjectDeletion ClusterTrustBundleProjection "
    "DRAFractionalCapacityRange ExcludeAdmissionWebhookVirtualResources HPAGeneration "
    "HPAScaleToZero ManifestBasedAdmissionControlConfig MaxUnavailableStatefulSet "
    "PodLevelResourcesFixDefaulting SELinuxMount VolumeLimitScaling";

// On, and switched off with their resource.
constexpr std::pair<std::string_view, std::string_view> kGatesOfResources[] = {
    {"ClusterTrustBundle", "certificates.k8s.io/v1/clustertrustbundles"},
    {"DRADeviceTaintRules", "resource.k8s.io/v1/devicetaintrules"},
    {"PodCertificateRequest", "certificates.k8s.io/v1/podcertificaterequests"},
    {"StorageVersionMigrator", "storagemigration.k8s.io/v1/storageversionmigrations"}};

constexpr std::string_view kGatesOfOtherComponents =
    "AllowDNSOnlyNodeCSR AllowOverwriteTerminationGracePeriodSeconds AllowServiceExternalIPs "
    "ChangeContainerStatusOnKubeletRestart "
    "CloudControllerManagerWatchBasedRoutesReconciliation CloudControllerManagerWebhook "
    "ContainerCheckpoint CPUCFSQuotaPeriod CPUManagerPolicyAlphaOptions "
    "CPUManagerPolicyBetaOptions CPUManagerPolicyOptions CRIListStreaming "
    "CustomCPUCFSQuotaPeriod DefaultPodSysctls DisableCPUQuotaWithExclusiveCPUs "
    "DisableNodeKubeProxyVersion DRASchedulerFilterTimeout EventedPLEG ExecProbeTimeout "
    "GitRepoVolumeDriver GracefulNodeShutdown GracefulNodeShutdownBasedOnPodPriority "
    "HPAOptimizedSelectorStore HugepageAwareEviction ImageMaximumGCAge "
    "InPlacePodVerticalScalingExclusiveCPUs InPlacePodVerticalScalingExclusiveMemory "
    "InPlacePodVerticalScalingAllocatedStatus InTreePluginPortworxUnregister "
    "InterPodAffinityHostnameFastPath KubeletAllocatedPodsEndpoint KubeletCgroupDriverFromCRI "
    "KubeletCrashLoopBackOffMax KubeletEnsureSecretPulledImages KubeletFineGrainedAuthz "
    "KubeletInUserNamespace KubeletPodResourcesDynamicResources KubeletPodResourcesGet "
    "KubeletPodResourcesListUseActivePods KubeletPSI KubeletRegistrationGetOnExistsOnly "
    "KubeletSeparateDiskGC KubeletTracing KubeProxyIPVS KubeProxyNFTablesLocalhostNodePorts "
    "LocalStorageCapacityIsolationFSQuotaMonitoring LogarithmicScaleDown MemoryQoS "
    "NFTablesNetlink NFTablesProxyMode NodeControllerLeaseCircuitBreaker "
    "NodeLifecycleConditions NodeLogQuery NodeSwap NominatedNodeNameForExpectation "
    "OpportunisticBatching OrderedNamespaceDeletion PersistentVolumeClaimUnusedSinceTime "
    "PLEGOnDemandRelist PodAndContainerStatsFromCRI PodLevelResourceManagers "
    "PodLevelResourcesFixKubeletQOSClass PodReadyToStartContainersCondition PodsAPI "
    "PreventStaticPodAPIReferences QOSReserved ReduceDefaultCrashLoopBackOffDecay "
    "ReloadKubeletClientCAFile ReloadKubeletServerCertificateFile "
    "RotateKubeletServerCertificate RuntimeClassInImageCriApi SchedulerAsyncAPICalls "
    "SchedulerAsyncPreemption SchedulerPopFromBackoffQ SchedulerPreQueueingHints "
    "SchedulerQueueingHints SeparateTaintEvictionController "
    "StaleControllerConsistencyDaemonSet StaleControllerConsistencyHPA "
    "StaleControllerConsistencyJob StaleControllerConsistencyReplicaSet "
    "StaleControllerConsistencyStatefulSet StatefulSetSemanticRevisionComparison "
    "StorageCapacityScoring SystemdWatchdog TopologyManagerPolicyAlphaOptions "
    "TopologyManagerPolicyBetaOptions TopologyManagerPolicyOptions "
    "WindowsCPUAndMemoryAffinity WindowsGracefulNodeShutdown WindowsHostNetwork WinDSR "
    "WinOverlay";

constexpr std::string_view kGatesOfAbsentMachinery =
    "APIServerIdentity APIServerTracing APIServingWithRoutine "
    "AtomicFIFO BtreeWatchCache ClientsAllowCARotation ClientsAllowCBOR "
    "ClientsAllowTLSCacheGC ClientsPreferCBOR ConcurrentWatchObjectDecode "
    "ConsistentListFromCache ConsistentListFromCacheSkipTimeoutFallback ContextualLogging "
    "DeclarativeValidation DeclarativeValidationBeta DeclarativeValidationTakeover "
    "DetectCacheInconsistency EtcdRangeStream ExternalServiceAccountTokenSigner "
    "InformerResourceVersion InOrderInformers InOrderInformersBatchProcess KMSv1 "
    "ListFromCacheSnapshot LoggingAlphaOptions LoggingBetaOptions NativeHistograms "
    "ResilientWatchCacheInitialization SeparateCacheWatchRPC SizeBasedListCostEstimate "
    "StorageNamespaceIndex StreamingCollectionEncodingToJSON "
    "StreamingCollectionEncodingToProtobuf StructuredAuthenticationConfigurationJWKSMetrics "
    "UnauthenticatedHTTP2DOSMitigation UnknownVersionInteroperabilityProxy "
    "UnlockWhileProcessingFIFO WatchCacheInitializationPostStartHook "
    "WatchFromStorageWithoutResourceVersion WatchListClient WatchListCompression "
    "WebhookRoundTripLoadBalancing";

constexpr std::string_view kGatesGoneAsStable =
    "AdmissionWebhookMatchConditions AggregatedDiscoveryEndpoint APIListChunking "
    "APIPriorityAndFairness APISelfSubjectReview AppArmor AppArmorFields "
    "BoundServiceAccountTokenVolume CloudDualStackNodeIPs ComponentSLIs "
    "ConsistentHTTPGetHandlers CPUManager CronJobControllerV2 CronJobsScheduledAnnotation "
    "CronJobTimeZone CSIInlineVolume CSIMigration CSIMigrationAWS CSIMigrationAzureDisk "
    "CSIMigrationAzureFile CSIMigrationGCE CSIMigrationOpenStack CSIMigrationPortworx "
    "CSIMigrationvSphere CSINodeExpandSecret CSIStorageCapacity "
    "CustomResourceValidationExpressions DaemonSetUpdateSurge DelegateFSGroupToCSIDriver "
    "DevicePluginCDIDevices DevicePlugins DisableCloudProviders "
    "DisableKubeletCloudCredentialProviders DownwardAPIHugePages EfficientWatchResumption "
    "ElasticIndexedJob EndpointSlice EndpointSliceTerminatingCondition EphemeralContainers "
    "ExpandCSIVolumes ExpandedDNSConfig ExpandInUsePersistentVolumes ExpandPersistentVolumes "
    "GenericEphemeralVolume GRPCContainerProbe HonorPVReclaimPolicy HPAContainerMetrics "
    "IndexedJob IPTablesOwnershipCleanup IPv6DualStack JobMutableNodeSchedulingDirectives "
    "JobPodFailurePolicy JobReadyPods JobTrackingWithFinalizers KMSv2 KMSv2KDF "
    "KubeletCredentialProviders KubeletPodResources KubeletPodResourcesGetAllocatable "
    "KubeProxyDrainingTerminatingNodes LegacyServiceAccountTokenCleanUp "
    "LegacyServiceAccountTokenNoAutoGeneration LegacyServiceAccountTokenTracking "
    "LoadBalancerIPMode LocalStorageCapacityIsolation MemoryManager "
    "MinDomainsInPodTopologySpread MinimizeIPTablesRestore MixedProtocolLBService "
    "NetworkPolicyEndPort NewVolumeManagerReconstruction NodeOutOfServiceVolumeDetach "
    "OpenAPIV3 PDBUnhealthyPodEvictionPolicy PersistentVolumeLastPhaseTransitionTime "
    "PodDisruptionConditions PodHostIPs PodIndexLabel PodOverhead PodSecurity "
    "ProbeTerminationGracePeriod ProxyTerminatingEndpoints ReadWriteOncePod "
    "RemainingItemCount RemoveSelfLink RetroactiveDefaultStorageClass SeccompDefault "
    "ServerSideApply ServerSideFieldValidation ServiceInternalTrafficPolicy "
    "ServiceIPStaticSubrange ServiceLBNodePortControl ServiceLoadBalancerClass "
    "ServiceNodePortStaticSubrange ServiceTrafficDistribution SizeMemoryBackedVolumes "
    "SkipReadOnlyValidationGCE StableLoadBalancerNodeSet StatefulSetAutoDeletePVC "
    "StatefulSetMinReadySeconds StatefulSetStartOrdinal StrictCostEnforcementForVAP "
    "StrictCostEnforcementForWebhooks StructuredAuthorizationConfiguration SuspendJob "
    "TopologyAwareHints TopologyManager TTLAfterFinished ValidatingAdmissionPolicy "
    "ProbeHostPodSecurityStandards UserNamespacesPodSecurityStandards "
    "WatchBookmark WindowsHostProcessContainers ZeroLimitedNominalConcurrencyShares";

constexpr std::pair<std::string_view, std::string_view> kGatesWithoutMeaning[] = {
    {kGatesOfOtherComponents, "it concerns other components"},
    {kGatesOfAbsentMachinery, "it concerns machinery that Pintle does not have"},
    {kGatesGoneAsStable, "the feature is stable, and always on"}};

bool IsGateIn(std::string_view gates, std::string_view name) {
  return std::ranges::count(object::Split(gates, ' '), name) > 0;
}

absl::Status ApplyFeatureGate(const std::string& name, bool is_on, Config& config) {
  const std::string setting = StrCat("--feature-gates ", name, is_on ? "=true" : "=false");
  const auto ignore = [&](std::string_view why) {
    config.warnings.push_back(StrCat(setting, " has no effect in Pintle: ", why));
    return absl::OkStatus();
  };
  const auto reject = [&](std::string_view why) {
    return absl::InvalidArgumentError(StrCat(setting, " is not supported: ", why));
  };
  for (const auto& [gates, why] : kGatesWithoutMeaning) {
    if (IsGateIn(gates, name)) return ignore(why);
  }
  for (const auto& [gate, resource] : kGatesOfResources) {
    if (gate != name) continue;
    if (!is_on) config.api.runtime_config.push_back(StrCat(resource, "=false"));
    return absl::OkStatus();
  }
  if (name == "APIResponseCompression") {
    config.api.compresses_responses = is_on;
    return absl::OkStatus();
  }
  if (name == "AllBeta") return reject("name each gate");
  if (IsGateIn(kGatesOn, name))
    return is_on ? absl::OkStatus() : reject("the feature is always on");
  if (IsGateIn(kGatesNewlyOn, name))
    return is_on ? absl::OkStatus() : ignore("the feature stays on");
  if (IsGateIn(kGatesOff, name))
    return is_on ? reject("the feature is not implemented") : absl::OkStatus();
  return is_on ? reject("the gate is unknown") : ignore("the gate is unknown");
}

}  // namespace

absl::Status ApplyFeatureGates(const std::string& gates, Config& config) {
  std::map<std::string, bool> last;
  for (const std::string& gate : SplitList(absl::StrReplaceAll(gates, {{"kube:", ""}}))) {
    const size_t equals = std::min(gate.find('='), gate.size() - 1);
    const absl::StatusOr<bool> is_on =
        ParseGoTruth(Trim(std::string_view(gate).substr(equals + 1)));
    if (!is_on.ok())
      return absl::InvalidArgumentError(
          StrCat("--feature-gates ", gate, ": expected NAME=true or NAME=false"));
    last[std::string(Trim(std::string_view(gate).substr(0, equals)))] = *is_on;
  }
  // All are named at once, so that an operator need not start once for each.
  std::vector<std::string> errors;
  for (const auto& [name, is_on] : last) {
    if (const absl::Status applied = ApplyFeatureGate(name, is_on, config); !applied.ok())
      errors.emplace_back(applied.message());
  }
  return errors.empty() ? absl::OkStatus() : absl::InvalidArgumentError(Join(errors, "; "));
}

}  // namespace pintle::server
