// What becomes of one container of a pod when it ends.
#include <string>

#include "object/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/pod/pod_parts.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMostRestartRules = 20;
constexpr size_t kMaxRestartExitCodes = 255;

void ValidateRestartRule(const Json& rule, const std::string& field, FieldErrors& errors) {
  const std::string action = StringAt(rule, {"action"});
  if (action != "Restart" && action != "RestartAllContainers") {
    AddNotSupported(errors, field + ".action", action, {"Restart", "RestartAllContainers"});
  }
  const Json& codes = At(rule, {"exitCodes"});
  if (codes.is_null()) return AddRequired(errors, field + ".exitCodes", "must be specified");
  const std::string exits = StringAt(codes, {"operator"});
  if (exits != "In" && exits != "NotIn") {
    AddNotSupported(errors, field + ".exitCodes.operator", exits, {"In", "NotIn"});
  }
  const size_t count = At(codes, {"values"}).size();
  if (count > kMaxRestartExitCodes) {
    AddTooMany(errors, field + ".exitCodes.values", count, kMaxRestartExitCodes);
  }
}

}  // namespace

void ValidateContainerRestart(const Json& container, bool is_init, const std::string& field,
                              FieldErrors& errors) {
  const Json& policy = At(container, {"restartPolicy"});
  const Json& rules = At(container, {"restartPolicyRules"});
  if (policy.is_null()) {
    if (!is_init && !rules.empty()) {
      AddRequired(errors, field + ".restartPolicy",
                  "must specify restartPolicy when restart rules are used");
    }
  } else if (policy != "Always" && policy != "Never" && policy != "OnFailure") {
    AddNotSupported(errors, field + ".restartPolicy", policy, {"Always", "Never", "OnFailure"});
  } else if (is_init && policy == "Always" && !rules.empty()) {
    return AddForbidden(
        errors, field + ".restartPolicyRules",
        "restartPolicyRules are not allowed for init containers with restart policy Always");
  }
  if (rules.size() > kMostRestartRules) {
    return AddTooMany(errors, field + ".restartPolicyRules", rules.size(), kMostRestartRules);
  }
  for (size_t i = 0; i < rules.size(); ++i) {
    ValidateRestartRule(rules[i], Indexed(field + ".restartPolicyRules", i), errors);
  }
}

}  // namespace pintle::server::kube
