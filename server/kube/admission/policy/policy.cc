#include "server/kube/admission/policy/policy.h"

#include <algorithm>
#include <utility>

#include "server/kube/resources/apiserver/admission_rules.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {

AdmissionPolicy AdmissionPolicy::Of(const Json& object) {
  const Json& spec = At(object, {"spec"});
  AdmissionPolicy policy;
  policy.name = StringAt(object, {"metadata", "name"});
  policy.matcher = WriteMatcher::OfMatchResources(At(spec, {"matchConstraints"}));
  policy.is_required = StringAt(spec, {"failurePolicy"}) != "Ignore";
  policy.reinvokes = StringAt(spec, {"reinvocationPolicy"}) == "IfNeeded";
  policy.param_version = StringAt(spec, {"paramKind", "apiVersion"});
  policy.param_kind = StringAt(spec, {"paramKind", "kind"});
  const std::vector<std::string> known = VariablesOfPolicy(spec);
  const auto read = [&](const Json& parent, const char* name) {
    Expression expression{StringAt(parent, {name}), nullptr};
    if (auto code = CelExpression::Parse(expression.text, known); code.ok())
      expression.code = *std::move(code);
    return expression;
  };
  for (const Json& each : At(spec, {"matchConditions"}))
    policy.conditions.push_back(read(each, "expression"));
  for (const Json& each : At(spec, {"variables"}))
    policy.variables[StringAt(each, {"name"})] = read(each, "expression").code;
  for (const Json& each : At(spec, {"validations"})) {
    policy.checks.push_back({read(each, "expression"), StringAt(each, {"message"}),
                             read(each, "messageExpression"), StringAt(each, {"reason"})});
  }
  for (const Json& each : At(spec, {"mutations"})) {
    const bool is_patch = StringAt(each, {"patchType"}) == "JSONPatch";
    policy.changes.push_back(
        {is_patch, read(At(each, {is_patch ? "jsonPatch" : "applyConfiguration"}), "expression")});
  }
  for (const Json& each : At(spec, {"auditAnnotations"}))
    policy.notes.push_back({StringAt(each, {"key"}), read(each, "valueExpression")});
  return policy;
}

PolicyBinding PolicyBinding::Of(const Json& object) {
  const Json& spec = At(object, {"spec"});
  const Json& actions = At(spec, {"validationActions"});
  const auto has = [&](const char* action) {
    return std::find(actions.begin(), actions.end(), action) != actions.end();
  };
  return {StringAt(object, {"metadata", "name"}),
          StringAt(spec, {"policyName"}),
          WriteMatcher::OfMatchResources(At(spec, {"matchResources"})),
          At(spec, {"paramRef"}),
          has("Deny"),
          has("Warn"),
          has("Audit")};
}

}  // namespace pintle::server::kube
