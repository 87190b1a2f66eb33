// Rules for a change of a pod's status.
#include <set>
#include <string>

#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/pod/pod_spec.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

void ValidateConditionTypes(const Json& conditions, FieldErrors& errors) {
  for (size_t i = 0; i < conditions.size(); ++i) {
    const std::string type = StringAt(conditions[i], {"type"});
    if (const Complaints complaints = CheckQualifiedName(type); !complaints.empty())
      AddComplaints(errors, Indexed("status.conditions", i) + ".Type", type, complaints);
  }
}

void ValidateClaimStatuses(const Json& pod, FieldErrors& errors) {
  const Json& statuses = At(pod, {"status", "resourceClaimStatuses"});
  if (statuses.empty()) return;
  const std::set<std::string> claims = ValuesOf(At(pod, {"spec", "resourceClaims"}), "name");
  for (size_t i = 0; i < statuses.size(); ++i) {
    if (const std::string name = StringAt(statuses[i], {"name"}); !claims.contains(name))
      AddInvalid(errors, Indexed("status.resourceClaimStatuses", i) + ".name", name,
                 "must match the name of an entry in `spec.resourceClaims`");
  }
}

}  // namespace

void ValidatePodStatusUpdate(const Json& pod, const Json& old, FieldErrors& errors) {
  const Json& status = At(pod, {"status"});
  const Json& before = At(old, {"status"});
  if (At(status, {"conditions"}) != At(before, {"conditions"}))
    ValidateConditionTypes(At(status, {"conditions"}), errors);
  if (const Json& qos = At(before, {"qosClass"}); !qos.is_null() && qos != At(status, {"qosClass"}))
    AddInvalid(errors, "status.qosClass", At(status, {"qosClass"}), "field is immutable");
  const Json& nominated = At(status, {"nominatedNodeName"});
  if (!nominated.is_null() && nominated != At(before, {"nominatedNodeName"}) &&
      !At(old, {"spec", "nodeName"}).is_null())
    AddForbidden(errors, "status.nominatedNodeName",
                 "may not be set on pods that are already bound to a node");
  if (At(status, {"resourceClaimStatuses"}) != At(before, {"resourceClaimStatuses"}))
    ValidateClaimStatuses(pod, errors);
}

}  // namespace pintle::server::kube
