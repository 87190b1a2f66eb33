// The steps of admission (admission.cc says which kinds each is for), and what they share.
#pragma once

#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/crypto/certificate_request.h"
#include "server/kube/admission/admission.h"

namespace pintle::server::kube {

// namespace_lifecycle.cc
Result<Done> CheckNamespaceLifecycle(AdmissionRequest& request);
// limit_ranger.cc
Result<Done> SetDefaultLimits(AdmissionRequest& request, Json& pod);
Result<Done> CheckPodLimits(AdmissionRequest& request, const Json& pod);
Result<Done> CheckClaimLimits(AdmissionRequest& request, const Json& claim);
// pod_accounts.cc
Result<Done> NameDefaultAccount(AdmissionRequest& request, Json& pod);
Result<Done> SetPodAccount(AdmissionRequest& request, Json& pod);
Result<Done> CheckPodSecrets(AdmissionRequest& request, const Json& pod);
Result<Done> CheckEphemeralSecrets(AdmissionRequest& request, const Json& pod);
// node_restriction.cc
Result<Done> RestrictNode(AdmissionRequest& request, Json& object);
// node_tokens.cc
Result<Done> CheckNodeToken(const PlanContext& context, const std::string& node, const Json& spec,
                            const StoreView& view);
// node_pod_certificates.cc
Result<Done> CheckNodePodCertificate(const AdmissionRequest& request, const std::string& node);
// certificate_requests.cc
Result<Done> CheckApproval(AdmissionRequest& request, const Json& object);
Result<Done> CheckSigning(AdmissionRequest& request, const Json& object);
Result<Done> CheckAttestation(AdmissionRequest& request, const Json& bundle);
Result<Done> CheckCertificateSubject(AdmissionRequest& request, const Json& object);
// pod_classes.cc
Result<Done> SetPodPriority(AdmissionRequest& request, Json& pod);
Result<Done> CheckDefaultPriority(AdmissionRequest& request, const Json& priority_class);
Result<Done> SetRuntime(AdmissionRequest& request, Json& pod);
Result<Done> CheckRuntime(AdmissionRequest& request, const Json& pod);
// default_classes.cc
Result<Done> SetStorageClass(AdmissionRequest& request, Json& claim);
Result<Done> SetIngressClass(AdmissionRequest& request, Json& ingress);
// default_tolerations.cc
Result<Done> AddDefaultTolerations(AdmissionRequest& request, Json& pod);
// claim_resize.cc
Result<Done> CheckClaimResize(AdmissionRequest& request, const Json& claim);
// first_marks.cc
Result<Done> ProtectStorage(AdmissionRequest& request, Json& object);
Result<Done> TaintNewNode(AdmissionRequest& request, Json& node);
// pod_security.cc
Result<Done> CheckNamespaceSecurity(AdmissionRequest& request, const Json& name_space);
Result<Done> CheckPodSecurity(AdmissionRequest& request, const Json& pod);
Result<Done> CheckTemplateSecurity(AdmissionRequest& request, const Json& object);
// topology_labels.cc
Result<Done> LabelPodWithTopology(AdmissionRequest& request, Json& pod);
Result<Done> LabelBindingWithTopology(AdmissionRequest& request, Json& binding);
// pod_resize_checks.cc
Result<Done> CheckDeclaredFeatures(AdmissionRequest& request, const Json& pod);
Result<Done> CheckResizeFits(AdmissionRequest& request, const Json& pod);
// pull_policy.cc
Result<Done> PullImagesAlways(AdmissionRequest& request, Json& pod);
Result<Done> CheckImagesArePulled(AdmissionRequest& request, const Json& pod);
// privileged.cc: for every resource
Result<Done> DenyPrivileged(AdmissionRequest& request, const Json& object);
// external_ips.cc
Result<Done> DenyNewExternalIps(AdmissionRequest& request, const Json& service);
// pod_placement.cc
Result<Done> AddNamespaceNodeSelector(AdmissionRequest& request, Json& pod);
Result<Done> CheckNamespaceNodeSelector(AdmissionRequest& request, const Json& pod);
Result<Done> CheckAntiAffinityTopology(AdmissionRequest& request, const Json& pod);
// pod_tolerations.cc
Result<Done> AddNamespaceTolerations(AdmissionRequest& request, Json& pod);
Result<Done> CheckNamespaceTolerations(AdmissionRequest& request, const Json& pod);
Result<Done> TolerateExtendedResources(AdmissionRequest& request, Json& pod);
// owner_permissions.cc: for every resource
Result<Done> CheckOwnerPermissions(AdmissionRequest& request, const Json& object);
// event_rate.cc
Result<Done> LimitEventRate(AdmissionRequest& request, const Json& event);
// quotas.cc: usage is the server's to count, whatever controllers write
Result<Done> KeepQuotaStatus(AdmissionRequest& request, Json& quota);
// announce_rule.cc: after a new rule of a namespace, every write that was planned without it is
// planned again.
Result<Done> AnnounceRule(AdmissionRequest& request, const Json& rule);

// 403, in the name of the object, or of what its name will be made of.
StatusError RefusedByAdmission(const AdmissionRequest& request, const Json& object,
                               std::string_view why);

// Where a kind has its pods' template.
const Json& TemplateOf(const Resource& resource, const Json& object);

// Of a static pod, which a node runs by itself and only shows here.
bool IsMirror(const Json& pod);

// Rights on signers are given one by one, or for all of a domain: "example.com/*".
bool MayUseSigner(const PlanContext& context, const char* verb, const std::string& signer);

// What a CertificateSigningRequest asks for.
absl::StatusOr<crypto::CertificateRequest> ReadSigningRequest(const Json& object);

// One object, which the write depends on from now on; null: there is none.
Result<Json> ReadGuarded(AdmissionRequest& request, const Resource& resource, const ObjectKey& key);
// The objects of a range whose stored text has `word` in it. Others are worth no document.
Result<std::vector<Stored>> ReadWithWord(const StoreView& view, const Resource& resource,
                                         kv::KeyRange range, std::string_view word);
// The class that is the default by such an annotation: the newest, as upstream; null: none is.
Result<Json> FindDefaultClass(AdmissionRequest& request, const Resource& classes,
                              std::string_view annotation);

}  // namespace pintle::server::kube
