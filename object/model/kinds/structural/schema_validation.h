// When a CRD is written: what is wrong with an openAPIV3Schema, in upstream's words. Pure; any
// thread.
#pragma once

#include <string>

#include "object/model/kinds/structural/schema.h"

namespace pintle::model {

// Includes schema_keywords.h and rule_checks.h. Returns whether the schema is structural.
// As upstream, an error of the structure withholds those of the defaults, and both withhold those
// of the rules. A caller that excuses an error must therefore look at `withheld`.
bool ValidateStructuralSchema(const Json& schema, bool has_status, const std::string& field,
                              cel::CompileBudget& budget, FieldErrors& errors,
                              FieldErrors* withheld = nullptr);

}  // namespace pintle::model
