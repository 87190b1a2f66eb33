// What webhooks and admission policies have in common: which requests they are for.
// Source: kube-apiserver 1.36, pkg/apis/admissionregistration/validation.
// Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "object/model/kinds/apiserver/admission_expressions.h"
#include "object/model/kinds/resource.h"

namespace pintle::model {

Resource AdmissionRow(const char* kind, const char* plural);
void ValidateAdmissionRule(const Json& rule, const std::string& field, FieldErrors& errors);
bool IsBlank(const std::string& text);
void ValidateMatchConditions(const Json& conditions, AdmissionCompiler& compiler,
                             const std::string& field, FieldErrors& errors);
// MatchResources, as policies and their bindings have them.
void SetMatchDefaults(Json& match);
void ValidateMatchResources(const Json& match, const std::string& field, FieldErrors& errors);

}  // namespace pintle::model
