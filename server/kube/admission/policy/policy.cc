#include "server/kube/admission/policy/policy.h"

#include <algorithm>
#include <utility>

#include "object/model/document/path.h"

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
  AdmissionCompiler compiler(spec, /*is_stored=*/true);
  const auto read = [&](const Json& parent, const char* name, ExpressionUse use) {
    return compiler.Compile(StringAt(parent, {name}), use);
  };
  for (const Json& each : At(spec, {"variables"})) {
    const std::string variable = StringAt(each, {"name"});
    policy.variables[variable] = compiler.AddVariable(variable, StringAt(each, {"expression"}));
  }
  for (const Json& each : At(spec, {"matchConditions"}))
    policy.conditions.push_back(read(each, "expression", ExpressionUse::kCondition));
  for (const Json& each : At(spec, {"validations"})) {
    policy.checks.push_back(
        {read(each, "expression", ExpressionUse::kValidation), StringAt(each, {"message"}),
         read(each, "messageExpression", ExpressionUse::kMessage), StringAt(each, {"reason"})});
  }
  for (const Json& each : At(spec, {"mutations"})) {
    const bool is_patch = StringAt(each, {"patchType"}) == "JSONPatch";
    policy.changes.push_back(
        {is_patch,
         read(At(each, {is_patch ? "jsonPatch" : "applyConfiguration"}), "expression",
              is_patch ? ExpressionUse::kJsonPatch : ExpressionUse::kApplyConfiguration)});
  }
  for (const Json& each : At(spec, {"auditAnnotations"}))
    policy.notes.push_back(
        {StringAt(each, {"key"}), read(each, "valueExpression", ExpressionUse::kAuditValue)});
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
          has("Audit"),
          actions};
}

}  // namespace pintle::server::kube
