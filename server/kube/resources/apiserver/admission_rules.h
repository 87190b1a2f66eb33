// What webhooks and admission policies have in common: which requests they are for.
// Source: kube-apiserver 1.33, pkg/apis/admissionregistration/validation; that an expression has
// the right types is not checked. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

void SetRuleDefaults(Json& owner, const char* name);  // of the rules in the list owner[name]
void ValidateAdmissionRule(const Json& rule, const std::string& field, FieldErrors& errors);
bool IsBlank(const std::string& text);
// `variables`: those that the expressions may use.
void ValidateMatchConditions(const Json& conditions, const std::vector<std::string>& variables,
                             const std::string& field, FieldErrors& errors);
// One expression in CEL, when there is a text.
void ValidateExpression(const std::string& text, const std::vector<std::string>& variables,
                        const std::string& field, FieldErrors& errors);
// Those of the expressions in a policy's spec.
std::vector<std::string> VariablesOfPolicy(const Json& spec);
// MatchResources, as policies and their bindings have them.
void SetMatchDefaults(Json& match);
void ValidateMatchResources(const Json& match, const std::string& field, FieldErrors& errors);

// object.failurePolicy: Fail or Ignore.
void ValidateFailurePolicy(const Json& object, const std::string& field, FieldErrors& errors);

}  // namespace pintle::server::kube
