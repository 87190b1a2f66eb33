// DenyServiceExternalIPs: a Service cannot take over other hosts' traffic (CVE-2020-8554).
#include <algorithm>

#include "object/model/document/path.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {

Result<Done> DenyNewExternalIps(AdmissionRequest& request, const Json& service) {
  const Json none;
  const Json& known = At(request.is_create() ? none : *request.old, {"spec", "externalIPs"});
  for (const Json& ip : At(service, {"spec", "externalIPs"})) {
    if (std::find(known.begin(), known.end(), ip) == known.end())
      return RefusedByAdmission(request, service,
                                "Use of external IPs is denied by admission control");
  }
  return Done{};
}

}  // namespace pintle::server::kube
