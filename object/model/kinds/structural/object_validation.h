// Validation of a custom resource that has been pruned and defaulted, in upstream's words. An
// update is not rejected for a value that it leaves unchanged (ratcheting). Pure; any thread.
#pragma once

#include <string>

#include "object/model/cel/budget.h"
#include "object/model/kinds/structural/correlation.h"
#include "object/model/kinds/structural/custom_shape.h"

namespace pintle::model {

// `old`: null on create. `only_status`: the write is to the status subresource.
void ValidateCustomObject(const CustomShape& shape, const Json& object, const Json* old,
                          bool only_status, FieldErrors& errors);

// rule_validation.cc: the rules that a valid update fails only in values that it leaves unchanged.
void WarnOfExcusedRules(const CustomShape& shape, const Json& object, const Json& old,
                        Warnings& warnings);

// --- Its parts, which also check the defaults of a schema. `path`: of `value`.

// value_validation.cc: types, bounds, formats, allOf and its kin.
void ValidateValues(const StructuralSchema& schema, const Json& value,
                    const Correlation& correlation, const std::string& path, FieldErrors& errors);
// object_validation.cc
void ValidateEmbeddedResources(const StructuralSchema& schema, const Json& value,
                               const Correlation& correlation, const std::string& path,
                               FieldErrors& errors);
// rule_validation.cc: x-kubernetes-validations.
void ValidateRules(const RuleSet& rules, const StructuralSchema& schema, const Json& value,
                   const Correlation& correlation, const std::string& path, cel::Budget& budget,
                   FieldErrors& errors);

}  // namespace pintle::model
