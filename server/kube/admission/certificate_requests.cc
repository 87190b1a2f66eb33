// CertificateApproval, CertificateSigning, CertificateSubjectRestriction: who may say yes to a
// certificate, who may write it, and which none may be asked for.
// Source: kube-apiserver, plugin/pkg/admission/certificates.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "object/text.h"
#include "server/kube/admission/steps.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/typed_equal.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kClientSigner = "kubernetes.io/kube-apiserver-client";

// Rights on signers are given one by one, or for all of a domain: "example.com/*".
Result<Done> CheckMayUseSigner(const AdmissionRequest& request, const char* verb) {
  const PlanContext& context = request.context;
  if (context.authorizer == nullptr || context.info.user == nullptr) return Done{};
  const std::string signer = StringAt(*request.old, {"spec", "signerName"});
  const auto may_use = [&](std::string name) {
    const Attributes wanted{.user = context.info.user,
                            .verb = verb,
                            .group = context.info.resource->group,
                            .version = "*",
                            .resource = "signers",
                            .name = std::move(name)};
    return context.authorizer->Authorize(wanted).allowed;
  };
  if (may_use(signer) || may_use(StrCat(signer.substr(0, signer.find('/')), "/*"))) return Done{};
  return RefusedByAdmission(
      request, *request.old,
      StrCat("user not permitted to ", verb, " requests with signerName ", Quoted(signer)));
}

}  // namespace

absl::StatusOr<crypto::CertificateRequest> ReadSigningRequest(const Json& object) {
  const std::string encoded = StringAt(object, {"spec", "request"});
  std::string pem;
  absl::Base64Unescape({encoded.data(), encoded.size()}, &pem);
  return crypto::ReadCertificateRequest(pem);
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
