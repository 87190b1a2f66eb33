// When a CRD is written: its rules must compile and be cheap enough in the worst case, and its
// defaults must pass its own schema. Pure; any thread.
#pragma once

#include <string>

#include "object/model/kinds/structural/schema.h"

namespace pintle::model {

// By the stage of validation that finds them.
struct SchemaErrors {
  FieldErrors keywords, structure, defaults, rules;
  FieldErrors withheld;  // they may only follow from another error
};

// `path`: of the schema in the CRD.
void ValidateRulesAndDefaults(const StructuralSchema& schema, const std::string& path,
                              cel::CompileBudget& budget, SchemaErrors& errors);

}  // namespace pintle::model
