// CertificateApproval, CertificateSigning, ClusterTrustBundleAttest, CertificateSubjectRestriction:
// who may approve a certificate, issue it or publish its CAs, and which none may be asked for.
// Source: kube-apiserver, plugin/pkg/admission/certificates.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "object/model/document/path.h"
#include "object/model/kinds/typed_equal.h"
#include "object/text.h"
#include "server/kube/admission/steps.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/meta/needs.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kClientSigner = "kubernetes.io/kube-apiserver-client";

Result<Done> CheckMayUseSigner(const AdmissionRequest& request, const char* verb) {
  const std::string signer = StringAt(*request.old, {"spec", "signerName"});
  if (MayUseSigner(request.context, verb, signer)) return Done{};
  return RefusedByAdmission(
      request, *request.old,
      StrCat("user not permitted to ", verb, " requests with signerName ", Quoted(signer)));
}

}  // namespace

bool MayUseSigner(const PlanContext& context, const char* verb, const std::string& signer) {
  if (context.authorizer == nullptr || context.info.user == nullptr) return true;
  const auto may_use = [&](std::string name) {
    const Attributes wanted{.user = context.info.user,
                            .verb = verb,
                            .group = "certificates.k8s.io",
                            .version = "*",
                            .resource = "signers",
                            .name = std::move(name)};
    return context.authorizer->Authorize(wanted).allowed;
  };
  const NeedsMark mark;
  if (!may_use(signer) && !may_use(StrCat(signer.substr(0, signer.find('/')), "/*"))) return false;
  mark.Waive();  // either permission is enough
  return true;
}

absl::StatusOr<crypto::CertificateRequest> ReadSigningRequest(const Json& object) {
  return crypto::ReadCertificateRequest(BytesAt(object, {"spec", "request"}));
}

void NameRequester(const PlanContext& context, Json& object) {
  const Resource& resource = *context.info.resource;
  const bool is_request =
      resource.group == "certificates.k8s.io" && resource.plural == "certificatesigningrequests";
  if (!is_request || context.info.user == nullptr) return;
  const User& user = *context.info.user;
  Json& spec = object["spec"];
  spec["username"] = user.name;
  if (!user.uid.empty()) spec["uid"] = user.uid;
  if (!user.groups.empty()) spec["groups"] = user.groups;
  if (!user.extra.empty()) spec["extra"] = user.extra;
}

Result<Done> CheckApproval(AdmissionRequest& request, const Json& /*object*/) {
  return CheckMayUseSigner(request, "approve");
}

Result<Done> CheckSigning(AdmissionRequest& request, const Json& object) {
  const auto is_same = [&](const char* field) {
    return SemanticEqual(At(object, {"status", field}), At(*request.old, {"status", field}));
  };
  if (is_same("certificate") && is_same("conditions")) return Done{};
  return CheckMayUseSigner(request, "sign");
}

Result<Done> CheckAttestation(AdmissionRequest& request, const Json& bundle) {
  const std::string signer = StringAt(bundle, {"spec", "signerName"});
  // The garbage collector may change these on any object.
  const auto without_gc_fields = [](Json object) {
    for (const char* name : {"ownerReferences", "finalizers", "managedFields"})
      object["metadata"].erase(name);
    return object;
  };
  if (signer.empty() ||
      (request.old != nullptr && without_gc_fields(bundle) == without_gc_fields(*request.old)) ||
      MayUseSigner(request.context, "attest", signer))
    return Done{};
  return RefusedByAdmission(request, bundle,
                            StrCat("user not permitted to attest for signerName ", Quoted(signer)));
}

Result<Done> CheckCertificateSubject(AdmissionRequest& request, const Json& object) {
  if (!request.is_create() || StringAt(object, {"spec", "signerName"}) != kClientSigner)
    return Done{};
  const absl::StatusOr<crypto::CertificateRequest> read = ReadSigningRequest(object);
  if (!read.ok())
    return RefusedByAdmission(
        request, object, StrCat("failed to parse CSR: ", std::string(read.status().message())));
  const std::vector<std::string>& groups = read->organizations;
  if (std::find(groups.begin(), groups.end(), kMastersGroup) == groups.end()) return Done{};
  return RefusedByAdmission(
      request, object,
      StrCat("use of ", kClientSigner, " signer with ", kMastersGroup, " group is not allowed"));
}

}  // namespace pintle::server::kube
