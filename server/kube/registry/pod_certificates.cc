#include "server/kube/registry/pod_certificates.h"

#include <optional>
#include <string>

#include "absl/time/time.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {

void CheckPodCertificateDecision(const PlanContext& context, const Json& object, const Json& old,
                                 FieldErrors& errors) {
  const Resource& resource = *context.info.resource;
  if (resource.kind != "PodCertificateRequest" || resource.crd != nullptr ||
      At(object, {"status"}) == At(old, {"status"}))
    return;
  const Json& not_before = At(object, {"status", "notBefore"});
  if (const std::optional<absl::Time> start = TimeOf(not_before);
      start && absl::AbsDuration(*start - context.now) >= absl::Minutes(5))
    AddInvalid(errors, "status.notBefore", not_before,
               "must be set to within 5 minutes of kube-apiserver's current time");
  const std::string signer = StringAt(old, {"spec", "signerName"});
  if (!MayUseSigner(context, "sign", signer))
    AddForbidden(errors, "spec.signerName",
                 StrCat("User ", Quoted(context.info.user->name),
                        " is not permitted to \"sign\" for signer ", Quoted(signer)));
}

}  // namespace pintle::server::kube
