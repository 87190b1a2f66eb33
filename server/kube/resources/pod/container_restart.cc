// What becomes of one container of a pod when it ends.
#include <string>

#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/pod/pod_parts.h"

namespace pintle::server::kube {

void ValidateContainerRestart(const Json& container, bool is_init, const std::string& field,
                              FieldErrors& errors) {
  const Json& policy = At(container, {"restartPolicy"});
  const Json& rules = At(container, {"restartPolicyRules"});
  if (policy.is_null()) {
    if (!is_init && !rules.empty()) {
      AddRequired(errors, field + ".restartPolicy",
                  "must specify restartPolicy when restart rules are used");
    }
  } else if (is_init && policy == "Always" && !rules.empty()) {
    AddForbidden(
        errors, field + ".restartPolicyRules",
        "restartPolicyRules are not allowed for init containers with restart policy Always");
  }
}

}  // namespace pintle::server::kube
