// What webhooks and admission policies have in common: which requests they are for.
// Source: kube-apiserver 1.36, pkg/apis/admissionregistration/validation.
// Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "server/kube/resources/apiserver/admission_expressions.h"
#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

Resource AdmissionRow(const char* kind, const char* plural);
void ValidateAdmissionRule(const Json& rule, const std::string& field, FieldErrors& errors);
bool IsBlank(const std::string& text);
void ValidateMatchConditions(const Json& conditions, AdmissionCompiler& compiler,
                             const std::string& field, FieldErrors& errors);
// MatchResources, as policies and their bindings have them.
void SetMatchDefaults(Json& match);
void ValidateMatchResources(const Json& match, const std::string& field, FieldErrors& errors);

}  // namespace pintle::server::kube
