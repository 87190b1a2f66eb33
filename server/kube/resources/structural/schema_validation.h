// When a CRD is written: what is wrong with an openAPIV3Schema, in upstream's words. Pure; any
// thread.
#pragma once

#include <string>

#include "server/kube/resources/structural/schema.h"

namespace pintle::server::kube {

// Includes rule_checks.h. Returns the schema if nothing is wrong with its structure, else null.
StructuralSchemaPtr ValidateStructuralSchema(const Json& schema, bool has_status,
                                             const std::string& field, cel::CompileBudget& budget,
                                             FieldErrors& errors);

}  // namespace pintle::server::kube
